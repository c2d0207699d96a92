/**
 * Searches every state of a model breadth-first, so the first trace to a violation is a shortest one. A state is kept only until it is
 * expanded. After that, only its hash, parent and step number remain, which is enough to replay a trace.
 */
import { checkConvergence } from './convergence.ts'
import type { AnyModel, Exploration, Violation } from './model.ts'
import { Numbers, StateTable } from './state-table.ts'
import { traceTo } from './trace.ts'

export interface Bounds {
  /** Stops after this many distinct states. Unlimited by default. */
  readonly maxStates?: number
  /** Stops after violations of this many different rules. Defaults to 1. */
  readonly maxViolations?: number
  readonly onProgress?: (states: number, waiting: number) => void
}

export interface Search<State> {
  readonly model: AnyModel<State>
  readonly table: StateTable
  readonly parents: Numbers
  readonly stepOf: Numbers
  /** Pairs (from, to) of undisturbed steps that change something. */
  readonly fairEdges: Numbers
  /** For each state: 0 if it matches the desired state, 1 if it is excused, and 2 if it does not match. */
  readonly matches: Numbers
  /** The final state for each desired state, with the index of the first state that showed it. */
  readonly endings: Map<string, { readonly end: string; readonly state: number }>
  readonly found: Found[]
  readonly seenRules: Set<string>
  transitions: number
  resting: number
}

/** A violation whose trace has not been replayed yet. It occurs in the state with this index, or one step after it. */
interface Found extends Omit<Violation, 'trace'> {
  readonly index: number
  readonly step: number | undefined
}

const MATCH = { yes: 0, excused: 1 } as const
const PROGRESS_EVERY = 20_000

export async function explore<State>(model: AnyModel<State>, bounds: Bounds = {}): Promise<Exploration> {
  const startedAt = performance.now()
  const search: Search<State> = {
    model,
    table: new StateTable(),
    parents: new Numbers(),
    stepOf: new Numbers(),
    fairEdges: new Numbers(),
    matches: new Numbers(),
    endings: new Map(),
    found: [],
    seenRules: new Set(),
    transitions: 0,
    resting: 0,
  }
  const { depth, complete } = await searchAll(search, bounds)
  const sound = complete && search.found.length === 0
  if (sound) await checkConvergence(search)
  return {
    model: model.name,
    states: search.table.size,
    transitions: search.transitions,
    depth,
    complete,
    violations: await violationsOf(search),
    converges: sound && search.found.length === 0,
    restingStates: search.resting,
    milliseconds: Math.round(performance.now() - startedAt),
  }
}

async function violationsOf<State>(search: Search<State>): Promise<Violation[]> {
  const violations: Violation[] = []
  for (const { rule, message, index, step } of search.found)
    violations.push({ rule, message, trace: await traceTo(search, index, step) })
  return violations
}

async function searchAll<State>(search: Search<State>, bounds: Bounds): Promise<{ depth: number; complete: boolean }> {
  const { maxStates = Number.POSITIVE_INFINITY, maxViolations = 1, onProgress } = bounds
  const { model, table } = search
  let layer: State[] = [await model.initial()]
  let firstOfLayer = 0
  admit(search, layer[0] as State, { parent: -1, step: -1 })
  let depth = 0
  while (layer.length > 0) {
    const next: State[] = []
    const firstOfNext = table.size
    for (const [offset, state] of layer.entries()) {
      await expand(search, state, firstOfLayer + offset, next)
      if (search.found.length >= maxViolations || table.size >= maxStates) return { depth, complete: false }
      if (offset % PROGRESS_EVERY === 0) onProgress?.(table.size, layer.length - offset + next.length)
      // The state has been expanded, so only its index is needed from now on.
      delete layer[offset]
    }
    layer = next
    firstOfLayer = firstOfNext
    depth += 1
  }
  return { depth, complete: true }
}

async function expand<State>(search: Search<State>, state: State, index: number, next: State[]): Promise<void> {
  const { model, fairEdges } = search
  let number = 0
  let restless = false
  for (const step of await model.steps(state)) {
    search.transitions += 1
    const reached = admit(search, step.next, { parent: index, step: number }, next)
    if (step.fair && reached !== index) {
      restless = true
      fairEdges.push(index)
      fairEdges.push(reached)
    }
    number += 1
  }
  if (restless) return
  search.resting += 1
  for (const message of await model.atRest(state)) report(search, message, index)
  checkEnding(search, state, index)
}

interface Origin {
  readonly parent: number
  readonly step: number
}

function admit<State>(search: Search<State>, state: State, origin: Origin, waiting?: State[]): number {
  const { model, table, parents, stepOf, matches } = search
  const { index, isNew } = table.add(model.encode(state))
  // A violation in the step itself is visible only in the state that this particular step produced.
  const wrong = model.violations(state)
  if (isNew) {
    parents.push(origin.parent)
    stepOf.push(origin.step)
    const match = model.match(state)
    matches.push(typeof match === 'string' ? MATCH[match] : 2)
    waiting?.push(state)
  }
  for (const message of wrong) report(search, message, origin.parent, origin.step)
  return index
}

/** A crash, a lost response or a race must lead to the same final state as an undisturbed run (I13). */
function checkEnding<State>(search: Search<State>, state: State, index: number): void {
  if (search.matches.at(index) !== 0) return
  const { desired, end } = search.model.ending(state)
  const before = search.endings.get(desired)
  if (before === undefined) search.endings.set(desired, { end, state: index })
  else if (before.end !== end)
    report(search, `I13: the same desired state ends as ${end}, and elsewhere as ${before.end}`, index)
}

export function report<State>(search: Search<State>, message: string, index: number, step?: number): void {
  const rule = message.slice(0, message.indexOf(':'))
  if (search.seenRules.has(rule)) return
  search.seenRules.add(rule)
  search.found.push({ rule, message, index, step })
}
