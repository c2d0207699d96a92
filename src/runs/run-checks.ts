/**
 * Runs the commands of `--healthy-if` and `--next-if`. Their output is only shown to the user; it is never passed to
 * the planner or stored in the cluster.
 */

import type { Node } from '../api/builtin/node.ts'
import type { AsyncCheck } from '../controllers/cluster/health/check.ts'
import { describeEnding, judgesOneNode, optionOf, type RunCheck } from '../core/maintain/command/checks.ts'
import { valuesOf } from '../core/maintain/command/targets.ts'
import { askTimeoutMs, quotingRefusal } from '../core/maintain/maintain-request.ts'
import type { CommandOutcome, RunOptions } from '../core/maintain/record/record.ts'
import { named } from '../core/nodes/state/problem.ts'
import type { Caller } from './caller.ts'
import type { Session } from './session.ts'

interface CheckResult {
  readonly check: RunCheck
  readonly node: string | undefined
  readonly outcome: CommandOutcome
  /** The last line that is not empty, from stdout or stderr. */
  readonly line: string
}

const titleOf = ({ check, node }: CheckResult): string =>
  `${optionOf(check)} (${check.name})${node === undefined ? '' : ` for ${node}`}`

const describeFailure = (result: CheckResult): string =>
  `${titleOf(result)}: ${describeEnding(result.outcome)}${result.line && `: ${result.line}`}`

export class RunChecks {
  readonly all: readonly RunCheck[]
  readonly timeoutMs: number
  readonly #caller: Caller
  /** Whether each check passed the last time. This map and `#lastFailures` are keyed by `titleOf(result)`. */
  readonly #passes = new Map<string, boolean>()
  readonly #lastFailures = new Map<string, CheckResult>()
  readonly #calls = new Set<Promise<unknown>>()

  constructor({ caller, request }: Pick<Session, 'caller' | 'request'>, options: Partial<RunOptions>) {
    this.all = request.checks
    this.timeoutMs = askTimeoutMs(options)
    this.#caller = caller
  }

  /** Runs a check once for the health monitor. */
  readonly run: AsyncCheck = async ({ name }, { session }, { node: nodeName, signal }) => {
    const check = this.all.find((one) => one.name === name)
    const node = nodeName === undefined ? undefined : session?.nodes.get(undefined, nodeName)
    if (check === undefined || (nodeName !== undefined && node === undefined)) return 'its Node cannot be read'
    const result = await this.#call(check, node, signal)
    if (!signal.aborted) this.#show(result)
    return result.outcome === 0 ? undefined : describeEnding(result.outcome)
  }

  /** Returns one sentence for each failed check that `message` mentions. The sentence quotes the last line of that check's output. */
  lastLinesFor(message: string): string[] {
    return [...this.#lastFailures.values()]
      .filter(({ check, node = '', line }) => line && message.includes(`${check.name} fails`) && message.includes(node))
      .map((result) => `The last line of ${titleOf(result)} was: ${result.line}`)
  }

  /** Resolves when no check is running any more. */
  async ended(): Promise<void> {
    await Promise.all(this.#calls)
  }

  /**
   * Runs each `--healthy-if` check once.
   * @throws RunError if a check fails.
   */
  async requireHealthyService(): Promise<void> {
    const failures = await this.#failuresOf(({ role }) => role === 'Service', undefined)
    if (failures !== '')
      throw quotingRefusal(
        'the run is refused, because a service check fails before any change',
        failures,
        'repair the service or the check; nothing was changed',
      )
  }

  /** Runs each check that judges the whole cluster once. Returns what has failed, or '' if all of them pass. */
  failuresNow(): Promise<string> {
    return this.#failuresOf((check) => !judgesOneNode(check), undefined)
  }

  /** Runs each check of the whole cluster once, and shows what has changed. Returns those that fail, without their output. */
  async failingNow(): Promise<{ role: RunCheck['role']; message: string }[]> {
    const { cancel } = this.#caller
    const due = this.all.filter((check) => !judgesOneNode(check))
    const results = await Promise.all(due.map((check) => this.#call(check, undefined, cancel)))
    cancel.throwIfAborted()
    for (const result of results) this.#show(result)
    return results.flatMap((result) =>
      result.outcome === 0
        ? []
        : { role: result.check.role, message: `${titleOf(result)}: ${describeEnding(result.outcome)}` },
    )
  }

  /**
   * Runs the per-node checks once on a node that has not been changed yet. A check that already fails there would later
   * put the blame on the change of the first node.
   * @throws RunError if a check fails.
   */
  async requireWorkingNodeChecks(node: Node | undefined): Promise<void> {
    const failures = node && (await this.#failuresOf(judgesOneNode, node))
    if (failures)
      throw quotingRefusal(
        'the run is refused, because a check fails for a node that is not changed yet',
        failures,
        'repair the node or the check; nothing was changed',
      )
  }

  async #failuresOf(isDue: (check: RunCheck) => boolean, node: Node | undefined): Promise<string> {
    const signal = this.#caller.cancel
    const due = this.all.filter(isDue)
    if (due.length > 0) this.#caller.say('Step', `running ${named(due)}`)
    const results = await Promise.all(due.map((check) => this.#call(check, node, signal)))
    signal.throwIfAborted()
    return results
      .filter(({ outcome }) => outcome !== 0)
      .map(describeFailure)
      .join('; ')
  }

  async #call(check: RunCheck, node: Node | undefined, signal: AbortSignal): Promise<CheckResult> {
    const values = node && valuesOf(node)
    const call = this.#caller.capture({ command: check.command, values, timeoutMs: this.timeoutMs, signal }, true)
    this.#calls.add(call)
    const { outcome, line } = await call.finally(() => this.#calls.delete(call))
    return { check, node: values?.node, outcome, line }
  }

  /** Shows a check's result only if it has changed from pass to fail or back, because a check runs every few seconds. */
  #show(result: CheckResult): void {
    const { check, node, outcome, line } = result
    const title = titleOf(result)
    const passed = outcome === 0
    const isChange = passed !== (this.#passes.get(title) ?? true)
    this.#passes.set(title, passed)
    if (!passed) this.#lastFailures.set(title, result)
    const event = { check: check.name, node, passed, outcome, line }
    if (isChange) this.#caller.showCheck(passed ? `${title} passes again` : describeFailure(result), event)
  }
}
