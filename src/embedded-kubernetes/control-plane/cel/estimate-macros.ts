/**
 * Estimates the maximum cost of CEL macros such as `all`, `map` and `optMap`. A macro costs as much as the expression
 * that it expands to, for the largest possible number of elements.
 */
import type { CallEstimate, EntrySize, Estimate, Estimator, Local, Locals } from './estimate.ts'
import { sizeOf } from './estimate.ts'
import { uniteEntries } from './estimate-call.ts'
import { INDICES, ITEMS, KEYS, VALUES } from './schema-size.ts'
import { fixedSize, plus, product } from './size.ts'
import type { Node } from './syntax.ts'

type MethodCall = Node & { op: 'rcall' }
type MacroEstimate = CallEstimate & { readonly path: readonly string[] }

/** Estimates the cost of a comprehension, `optMap` or `optFlatMap`. Returns undefined for any other call. */
export function estimateMacro(estimator: Estimator, node: MethodCall, locals: Locals): MacroEstimate | undefined {
  const [name, , args] = node.args
  const key = `${name}/${args.length}`
  const loop = LOOPS[key]
  if (loop !== undefined) return estimateLoop(estimator, node, locals, loop)
  return key === 'optMap/2' || key === 'optFlatMap/2' ? estimateOptional(estimator, node, locals) : undefined
}

/** The fixed costs of a comprehension: before its loop, for each element, and after the loop. */
interface Loop {
  readonly variables: 1 | 2
  readonly before: number
  /** The cost that each element adds to that of the body. `skip` applies instead if a filter excludes the element. */
  readonly step: number
  readonly skip: number
  readonly after: number
  readonly result: 'bool' | 'items' | 'bodies' | 'entries'
}

const quantifier = (variables: 1 | 2, step: number): Loop => ({
  variables,
  before: 0,
  step,
  skip: 0,
  after: 1,
  result: 'bool',
})
const one = (variables: 1 | 2): Loop => ({ variables, before: 0, step: 2, skip: 0, after: 2, result: 'bool' })
const list = (variables: 1 | 2): Loop => ({ variables, before: 10, step: 12, skip: 1, after: 1, result: 'bodies' })
const entries = (step: number): Loop => ({ variables: 2, before: 30, step, skip: 1, after: 1, result: 'entries' })

const LOOPS: Readonly<Record<string, Loop>> = {
  'all/2': quantifier(1, 3),
  'exists/2': quantifier(1, 4),
  'exists_one/2': one(1),
  'filter/2': { variables: 1, before: 10, step: 13, skip: 1, after: 1, result: 'items' },
  'map/2': list(1),
  'map/3': list(1),
  'sortBy/2': { ...list(1), result: 'items' },
  'all/3': quantifier(2, 3),
  'exists/3': quantifier(2, 4),
  'exists_one/3': one(2),
  'existsOne/3': one(2),
  'transformList/3': list(2),
  'transformList/4': list(2),
  'transformMap/3': entries(3),
  'transformMap/4': entries(3),
  'transformMapEntry/3': entries(2),
  'transformMapEntry/4': entries(2),
}

function estimateLoop(estimator: Estimator, node: MethodCall, locals: Locals, loop: Loop): MacroEstimate {
  const [, receiver, args] = node.args
  const range = estimator.estimate(receiver, locals)
  const inner = new Map(locals)
  const names = args.slice(0, loop.variables).map(({ args: name }) => String(name))
  const bound = variablesOf(range, loop.variables)
  for (const [index, name] of names.entries()) inner.set(name, bound[index] ?? { path: [] })
  const body = args.slice(loop.variables).map((part) => estimator.estimate(part, inner))
  const each = product(sizeOf(range).max, costOfElement(loop, body))
  const cost = plus(range.cost, loop.before, loop.after, each)
  if (loop.result === 'bool') return { cost, path: [], size: fixedSize(1) }
  return { cost, path: [], size: sizeOf(range), entry: entryOf(loop, body, bound) }
}

/** Returns the maximum cost for one element. `body` is either the loop's body alone, or a filter followed by the body. */
function costOfElement(loop: Loop, body: readonly Estimate[]): number {
  const [first, second] = body
  if (second === undefined) return plus(first?.cost ?? 0, loop.step)
  return plus(first?.cost ?? 0, Math.max(plus(second.cost, loop.step), loop.skip))
}

function entryOf({ result }: Loop, body: readonly Estimate[], [single]: readonly Local[]): EntrySize | undefined {
  const last = body.at(-1)
  const value = result === 'items' ? sizeOf(single ?? {}) : result === 'bodies' && last ? sizeOf(last) : undefined
  const empty: EntrySize = { container: 'list', key: fixedSize(1), value: fixedSize(0) }
  return value && uniteEntries(empty, { ...empty, value })
}

function variablesOf({ path, type, entry }: Estimate, count: 1 | 2): Local[] {
  const isList = (entry?.container ?? type.kind) === 'list'
  const key: Local = { path: [...path, isList ? INDICES : KEYS], size: entry?.key }
  const value: Local = { path: [...path, isList ? ITEMS : VALUES], size: entry?.value }
  if (count === 2) return [key, value]
  return isList ? [value] : [{ ...key, path: [...path, KEYS] }]
}

/**
 * Estimates `optMap` or `optFlatMap` by adding up the parts that it expands to: a presence test, a loop over an empty
 * list, a second evaluation of the receiver, the body, and for `optMap` the wrapping of the result.
 */
function estimateOptional(estimator: Estimator, node: MethodCall, locals: Locals): MacroEstimate {
  const [name, receiver, [variable, body]] = node.args
  const operand = estimator.estimate(receiver, locals)
  const inner = new Map(locals).set(String(variable?.args), { path: [] })
  const made = body === undefined ? 0 : estimator.estimate(body, inner).cost
  const wrapping = name === 'optMap' ? 1 : 0
  return { cost: plus(1, operand.cost, wrapping, 10, 1, operand.cost, made), path: [] }
}
