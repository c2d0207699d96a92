/** Judges a cell from its pods, its machines and the operation's result. It shares no code with the planner. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { plural } from '../../../src/base/plural.ts'
import type { Cell } from './cell.ts'
import type { Expectation, Workload } from './hazard.ts'
import type { Ending } from './ways.ts'

export type Verdict = 'safe' | 'harm' | 'stuck' | 'untrue'

export interface Judgement {
  /** The worst of the findings. */
  readonly verdict: Verdict
  readonly findings: readonly string[]
}

const ENDED = ['Succeeded', 'Failed', 'Frozen', 'Refused']

const hasSucceeded = ({ phase, result }: Ending): boolean => phase === 'Succeeded' && !result?.leftOut?.length

function stringsIn(value: unknown): string[] {
  if (typeof value === 'string') return [value]
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(stringsIn) : []
}

export class Judge {
  readonly #cell: Cell
  readonly #expected: Expectation
  /** The number of pods that served before the operation, for each app whose size does not follow the nodes. */
  readonly #before: ReadonlyMap<string, number>

  /** Starts to watch the cell, so it must be called right before the operation. */
  constructor(cell: Cell, apps: readonly Workload[], expected: Expectation) {
    const sized = apps.filter(({ kind }) => kind !== 'DaemonSet' && kind !== 'Job')
    this.#cell = cell
    this.#expected = expected
    this.#before = new Map(sized.map(({ name }) => [name, cell.serving(name).length]))
    for (const [name, least] of Object.entries(expected.keeps ?? {})) {
      const isKept = (): boolean => cell.serving(name).length >= least
      if (!isKept()) throw new Error(`the hazard is set up wrongly: ${name} is short before the operation`)
      cell.api.listeners.push(({ object: { kind } }) => {
        if ((kind === 'Pod' || kind === 'Node') && !isKept())
          cell.harm(`${name} had fewer than ${plural(least, 'serving pod')}`)
      })
    }
  }

  judge(ending: Ending): Judgement {
    this.#cell.end()
    const found = [
      ['harm', this.#harms(ending)],
      ['stuck', this.#standstills(ending)],
      ['untrue', this.#untruths(ending)],
    ] as const
    return {
      verdict: found.find(([, findings]) => findings.length > 0)?.[0] ?? 'safe',
      findings: found.flatMap(([, findings]) => findings),
    }
  }

  #harms(ending: Ending): string[] {
    const { harms, wentDown, targets, serving, way } = this.#cell
    const { costs = Number.POSITIVE_INFINITY, spares = [], restores = [], strandsPods } = this.#expected
    // A new machine that Kobe gives up again is no loss.
    const lost = wentDown.filter((name) => (way.fate === 'returns' || !targets.has(name)) && !this.#isFree(name))
    const short = [...this.#before].filter(
      ([name, before]) =>
        ((hasSucceeded(ending) && !strandsPods) || restores.includes(name)) && serving(name).length < before,
    )
    return [
      ...harms,
      ...(lost.length > costs ? [`${lost.join(' and ')} went down, but this may cost ${plural(costs, 'node')}`] : []),
      ...lost.filter((name) => spares.includes(name)).map((name) => `${name} went down, but had to stay`),
      ...short.map(([name, before]) => `${name} is left with ${serving(name).length} of ${before} serving pods`),
    ]
  }

  /** Where the targets exist before a machine goes, an empty worker has no pod with which Kobe could try them. */
  #isFree(name: string): boolean {
    const { companions, way } = this.#cell
    const counts = this.#expected.countsEmptyWorkers && ['returns', 'replacedBefore'].includes(way.fate)
    return companions.includes(name) && !counts
  }

  #standstills(ending: Ending): string[] {
    const { api, targets, wentDown } = this.#cell
    const { ends, givesBack, empties = [] } = this.#expected
    if (!ENDED.includes(ending.phase)) return ['the operation does not end']
    if (hasSucceeded(ending)) return []
    if (ends === 'succeeds') return ['the operation stopped without need']
    const cordoned = api
      .all(NODES)
      .filter(
        ({ metadata, spec }) =>
          givesBack && spec.unschedulable && !targets.has(metadata.name) && !wentDown.includes(metadata.name),
      )
    const hasPods = (name: string): boolean => api.all(PODS).some(({ spec }) => spec.nodeName === name)
    return [
      ...cordoned.map(({ metadata }) => `${metadata.name} was not given back, and stays cordoned`),
      ...empties.filter(hasPods).map((name) => `${name} was not emptied, although nothing blocks it`),
    ]
  }

  #untruths(ending: Ending): string[] {
    const { taken, wentDown, messages, warnings } = this.#cell
    const { ends, names = [], reports = [], foretells = [], warns = [], neverSays } = this.#expected
    const result = stringsIn([ending.message, ending.result, ending.hold, ending.nodes])
    const unsaid = (patterns: readonly RegExp[], lines: readonly string[]): RegExp[] =>
      patterns.filter((pattern) => !lines.some((line) => pattern.test(line)))
    const ofSuccess = [
      ...unsaid(reports, result).map((pattern) => `the result does not say ${pattern}`),
      ...(ends === 'stops' ? ['the operation reports a success, but had to stop'] : []),
      ...taken.filter((name) => !wentDown.includes(name)).map((name) => `the success leaves ${name} undone`),
    ]
    const ofStop = unsaid(names, result).map((pattern) => `the result does not say ${pattern}`)
    const unplanned = ending.plan ? unsaid(foretells, stringsIn(ending.plan)) : []
    return [
      ...(hasSucceeded(ending) ? ofSuccess : ofStop),
      ...unplanned.map((pattern) => `the plan does not say ${pattern}`),
      ...unsaid(warns, [...warnings]).map((pattern) => `no warning says ${pattern}`),
      ...[...messages, ...result].filter((line) => neverSays?.test(line)).map((line) => `Kobe said "${line}"`),
    ]
  }
}
