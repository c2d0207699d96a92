/** The end of a run's log. */

import { plural } from '../../src/base/plural.ts'
import { latestChange } from './git.ts'
import type { Run } from './history.ts'
import { fullRunStanding, releaseStandings } from './passes.ts'
import { ciPhases, filesAndChecksIn } from './phases.ts'
import type { Result } from './reporter.ts'
import type { Request } from './request.ts'
import { flakyNotices } from './second-chance.ts'
import type { Selection } from './selection.ts'
import { acceptedSkips, explainSkip, toolsOf } from './skips.ts'
import { releaseAdvice } from './suites.ts'

/** Prints why tests were skipped, and returns a failure for each file whose skips the command does not accept. */
function reportSkips({ results, missingTools }: Run, request: Request): string[] {
  if (request.testNamePattern !== undefined) return []
  // A hook that fails also skips its tests.
  const files = results.filter(({ skipped, failures }) => skipped.length > 0 && failures.length === 0)
  return files.flatMap(({ name, skipped }) => {
    const { why, isAccepted } = explainSkip(toolsOf(name), missingTools, acceptedSkips())
    console.log(`SKIPPED ${skipped.length} in ${name} (${why})`)
    const what = `${name}: skipped "${skipped[0]}" (${why})`
    if (request['no-skips']) return `${what}; --no-skips accepts no skip`
    const isStrict = ['ci', 'release'].includes(request.command)
    return isStrict && !isAccepted ? `${what}; scripts/tests/skips.ts does not accept that` : []
  })
}

function printSlowest(results: readonly Result[]): void {
  const column = (seconds?: number): string => (seconds === undefined ? '' : `${seconds.toFixed(1)} s`).padStart(10)
  console.log('\nSlowest files and checks, with wall and processor time:')
  for (const { name, seconds, cpuSeconds } of results.toSorted((a, b) => b.seconds - a.seconds).slice(0, 10))
    console.log(`${column(seconds)}${column(cpuSeconds)}  ${name}`)
}

function printSelection({ added, leftOut, seconds }: Selection): void {
  const print = (heading: string, files: readonly string[]): void => console.log([heading, ...files].join('\n  '))
  print(
    `The gate adds ${plural(added.length, 'file')} without a current pass to its fixed set, for an estimated ${seconds} s in all.`,
    added,
  )
  if (leftOut.length > 0)
    print(`It has no room for ${plural(leftOut.length, 'more file')}, which \`.ci/run --all --resume\` runs:`, leftOut)
}

/** Prints what `--list` shows. For the gate, that is what it adds to its fixed set. */
export function printChoice({ selection, phases, isChosen, shard }: Request): void {
  if (selection && shard === undefined) printSelection(selection)
  else for (const name of filesAndChecksIn(phases).filter(isChosen)) console.log(name)
}

function printNotices({ command, since, selection }: Request): void {
  if (selection) printSelection(selection)
  if (command === 'ci') console.log(fullRunStanding(filesAndChecksIn(ciPhases())))
  if (command === 'ci') console.log(releaseAdvice(latestChange(since)))
  if (command === 'release') console.log(releaseStandings())
  for (const notice of flakyNotices()) console.log(`\n${notice}`)
}

/** Prints the summary and returns the exit code. */
export function summarise(run: Run, request: Request): number {
  const { results, seconds } = run
  const total = (count: (result: Result) => number): number => results.reduce((sum, result) => sum + count(result), 0)
  const [passed, skipped] = [total(({ passed }) => passed), total(({ skipped }) => skipped.length)]
  printSlowest(results)
  console.log(`\n${seconds.toFixed(0)} s in all`)
  const failures = [...results.flatMap((result) => result.failures), ...reportSkips(run, request)]
  const isNothingLeft = results.length === 0 && (request.failed || request.resume)
  if (isNothingLeft) console.log('No test of this command is left to run.')
  else if (passed === 0 && failures.length === 0) failures.push('no test ran')
  printNotices(request)
  for (const text of failures) console.log(`\nFAILED ${text}`)
  if (results.some(({ failures }) => failures.length > 0)) console.log('\nAdd --failed to run only what failed.')
  console.log(`\n${passed} passed, ${failures.length} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`)
  return failures.length === 0 ? 0 : 1
}
