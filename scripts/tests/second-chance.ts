/** The one exception to "a failed test fails the gate". It is bounded, and the machine reports it until somebody clears it. */
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sharedCache } from '../assets/cache.ts'
import { changesSince } from './git.ts'
import type { Result } from './reporter.ts'
import { isInSuite } from './tiers.ts'

const MAX_FILES = 2
const RUNS = 2
/** CI uses a new clone each time, so the logs are kept in the user's cache. */
const LOGS = join(sharedCache('.'), '..', 'flaky')

/** In these suites, a wait that times out can be the only sign of a lost request or write. */
const SUITES_ABOUT_LOSS = [
  'leases/bursts',
  'nodes/availability',
  'nodes/local-data',
  'pools/under-traffic',
  'up/damaged-storage',
  'up/full-disk',
  'up/restart',
  'upgrading/',
]

/** An error as vitest sends it to a reporter. */
export interface ReportedError {
  readonly name?: string | undefined
  readonly message?: string | undefined
  readonly stack?: string | undefined
  readonly cause?: ReportedError | undefined
}

/** vitest's own timeouts have no error class. `expect.poll` throws its last assertion, with the second text as the cause. */
const VITEST_TIMEOUT = /^(Test timed out in|Matcher did not succeed in time)/

function kindOf({ name, message = '', cause }: ReportedError): 'timeout' | 'assertion' | 'other' {
  if (name === 'WaitTimeoutError' || [message, cause?.message].some((text) => VITEST_TIMEOUT.test(text ?? '')))
    return 'timeout'
  if (name === 'AssertionError') return 'assertion'
  return cause ? kindOf(cause) : 'other'
}

/** Reports whether a test or suite failed only in its set-up or by a wait that timed out. A failed assertion is neither. */
export function mayBeFlaky(file: string, errors: readonly ReportedError[], failedInSetUp: boolean): boolean {
  const kinds = errors.map(kindOf)
  if (failedInSetUp) return !kinds.includes('assertion')
  const isAboutLoss = SUITES_ABOUT_LOSS.some((suite) => isInSuite(file, suite))
  return !isAboutLoss && kinds.length > 0 && kinds.every((kind) => kind === 'timeout')
}

function whyNoSecondChance(failed: readonly Result[]): string | undefined {
  if (failed.length > MAX_FILES) return `more than ${MAX_FILES} files failed`
  const changed = changesSince('HEAD~1')
  if (changed === undefined) return 'Git cannot tell what the last commit changed'
  for (const { name, flakyLog } of failed) {
    if (!/^test\/(e2e|cluster)\//.test(name)) return `${name} is not an e2e or cluster file`
    if (flakyLog === undefined) return `${name} may have found a wrong value, a violated invariant or a loss`
    if (changed.includes(name)) return `${name} was changed by the last commit, or since`
  }
  return undefined
}

/** Replaces the results of the failed files if all their further runs pass. Otherwise it keeps them, and adds the new failure. */
export async function giveSecondChance(
  results: readonly Result[],
  runAlone: (file: string) => Promise<Result[]>,
): Promise<readonly Result[]> {
  const failed = results.filter(({ failures }) => failures.length > 0)
  if (failed.length === 0) return results
  const refusal = whyNoSecondChance(failed)
  if (refusal !== undefined) {
    console.log(`\nNo file runs again, because ${refusal}.`)
    return results
  }
  const passed = new Map<string, Result[]>()
  for (const { name } of failed) {
    for (let run = 1; run <= RUNS; run++) {
      console.log(`\n== ${name} runs again, alone (${run} of ${RUNS})`)
      const again = await runAlone(name)
      if (again.some(({ failures }) => failures.length > 0)) return [...results, ...again]
      passed.set(name, again)
    }
  }
  for (const result of failed) reportFlaky(result)
  return results.flatMap((result) => passed.get(result.name) ?? result)
}

function reportFlaky({ name, flakyLog }: Result): void {
  const now = new Date().toISOString()
  const text = `${name} failed on ${now.slice(0, 10)} and then passed ${RUNS} times.\n${flakyLog}\n`
  mkdirSync(LOGS, { recursive: true })
  writeFileSync(join(LOGS, `${now}-${name}.log`.replace(/[/:]/g, '-')), text)
  console.log(`\nFLAKY ${text}`)
  // GitHub discards the machine and its logs, but keeps annotations.
  if (process.env['GITHUB_ACTIONS']) console.log(`::warning file=${name}::FLAKY: it failed, and then passed`)
}

/** Returns one line for each flaky failure on this machine that nobody has cleared. */
export const flakyNotices = (): string[] =>
  globSync('*.log', { cwd: LOGS })
    .sort()
    .map((file) => join(LOGS, file))
    .map((path) => `FLAKY ${readFileSync(path, 'utf8').split('\n')[0]} Find the race, then delete its log: ${path}`)
