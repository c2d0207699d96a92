/** A vitest reporter that writes what the summary needs. Unlike the JSON reporter, it counts hooks and imports as a file's time. */
import { writeFileSync } from 'node:fs'
import { relative } from 'node:path'
import type { Reporter, TestModule, Vitest } from 'vitest/node'
import { ROOT } from './tiers.ts'

/** The outcome of a test file or of a static check. */
export interface Result {
  readonly name: string
  readonly seconds: number
  readonly passed: number
  /** One text for each failure, repeated at the end of the log. */
  readonly failures: readonly string[]
  /** The titles of the skipped tests. */
  readonly skipped: readonly string[]
}

type Errors = readonly { readonly message: string }[] | undefined

const describeFailure = (where: string, errors: Errors): string =>
  [where, ...(errors?.[0]?.message.split('\n').slice(0, 12) ?? [])].join('\n')

function resultOf(module: TestModule): Result {
  const name = relative(ROOT, module.moduleId)
  const tests = (state: 'passed' | 'failed' | 'skipped' | 'pending') => [...module.children.allTests(state)]
  const suites = [module, ...module.children.allSuites()].filter((suite) => suite.errors().length > 0)
  const { duration, collectDuration } = module.diagnostic()
  return {
    name,
    seconds: (duration + collectDuration) / 1000,
    passed: tests('passed').length,
    failures: [
      ...suites.map((suite) => describeFailure(`${name}, outside of a test`, suite.errors())),
      ...tests('failed').map((test) => describeFailure(`${name} > ${test.fullName}`, test.result().errors)),
    ],
    skipped: [...tests('skipped'), ...tests('pending')].map((test) => test.fullName),
  }
}

export default class ResultsReporter implements Reporter {
  #file = ''

  onInit({ config }: Vitest): void {
    this.#file = String(config.outputFile)
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    writeFileSync(this.#file, JSON.stringify(modules.map(resultOf)))
  }
}
