/** A vitest reporter that writes what the summary needs. Unlike the JSON reporter, it counts hooks and imports as a file's time. */
import { writeFileSync } from 'node:fs'
import { relative } from 'node:path'
import type { UserConsoleLog } from 'vitest'
import type { ReportedHookContext, Reporter, TestModule, Vitest } from 'vitest/node'
import { mayBeFlaky, type ReportedError } from './second-chance.ts'
import { ROOT } from './tiers.ts'

/** The outcome of a test file or of a static check. */
export interface Result {
  readonly name: string
  readonly seconds: number
  readonly cpuSeconds?: number | undefined
  readonly passed: number
  /** One text for each failure, repeated at the end of the log. */
  readonly failures: readonly string[]
  /** The titles of the skipped tests. */
  readonly skipped: readonly string[]
  /** Set if every failure is one of the set-up or a wait that timed out. It holds the errors and the end of the file's output. */
  readonly flakyLog?: string | undefined
}

const KEPT_OUTPUT_CHARACTERS = 20_000

const describeFailure = (where: string, errors: readonly ReportedError[]): string =>
  [where, ...(errors[0]?.message?.split('\n').slice(0, 12) ?? [])].join('\n')

const stackOf = ({ stack, message, cause }: ReportedError): string =>
  `${stack ?? message}${cause ? `\nCaused by: ${stackOf(cause)}` : ''}`

export default class ResultsReporter implements Reporter {
  #vitest: Vitest | undefined
  /** The IDs of the tests and suites whose `beforeEach` or `beforeAll` has started and not passed. */
  readonly #inSetUp = new Set<string>()
  /** By the ID of a file. */
  readonly #output = new Map<string, string>()

  onInit(vitest: Vitest): void {
    this.#vitest = vitest
  }

  onHookStart({ name, entity }: ReportedHookContext): void {
    if (name.startsWith('before')) this.#inSetUp.add(entity.id)
  }

  onHookEnd({ name, entity }: ReportedHookContext): void {
    if (name.startsWith('before')) this.#inSetUp.delete(entity.id)
  }

  onUserConsoleLog({ taskId = '', content }: UserConsoleLog): void {
    const id = this.#vitest?.state.idMap.get(taskId)?.file.id ?? ''
    this.#output.set(id, `${this.#output.get(id) ?? ''}${content}`.slice(-KEPT_OUTPUT_CHARACTERS))
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly ReportedError[]): void {
    // For example an unhandled rejection, or a worker that died.
    const failures = unhandled.map((error) => describeFailure('vitest failed outside of a test:', [error]))
    const outside = failures.length === 0 ? [] : [{ name: 'vitest', seconds: 0, passed: 0, failures, skipped: [] }]
    const results: Result[] = [...modules.map((module) => this.#resultOf(module)), ...outside]
    writeFileSync(String(this.#vitest?.config.outputFile), JSON.stringify(results))
  }

  #resultOf(module: TestModule): Result {
    const name = relative(ROOT, module.moduleId)
    const tests = (state: 'passed' | 'failed' | 'skipped' | 'pending') => [...module.children.allTests(state)]
    const failed = [
      ...[module, ...module.children.allSuites()]
        .map((suite) => ({ id: suite.id, where: `${name}, outside of a test`, errors: suite.errors() }))
        .filter(({ errors }) => errors.length > 0),
      ...tests('failed').map((test) => ({
        id: test.id,
        where: `${name} > ${test.fullName}`,
        errors: test.result().errors ?? [],
      })),
      // vitest's own `retry` would hide any failure.
      ...tests('passed')
        .filter((test) => test.diagnostic()?.flaky)
        .map((test) => ({ id: '', where: `${name} > ${test.fullName} passed only on a retry`, errors: [] })),
    ]
    const isFlaky =
      failed.length > 0 && failed.every(({ id, errors }) => mayBeFlaky(name, errors, this.#inSetUp.has(id)))
    const log = [...failed.flatMap(({ where, errors }) => [where, ...errors.map(stackOf)]), this.#output.get(module.id)]
    const { duration, collectDuration } = module.diagnostic()
    return {
      name,
      seconds: (duration + collectDuration) / 1000,
      cpuSeconds: module.meta().cpuSeconds,
      passed: tests('passed').length,
      failures: failed.map(({ where, errors }) => describeFailure(where, errors)),
      skipped: [...tests('skipped'), ...tests('pending')].map((test) => test.fullName),
      flakyLog: isFlaky ? log.join('\n') : undefined,
    }
  }
}
