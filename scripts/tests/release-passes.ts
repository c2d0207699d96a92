/** The commit at which each file of the release tier, the full run and each of its shards last passed. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { plural } from '../../src/base/plural.ts'
import { changesSince, git } from './git.ts'
import { callsFor, filesOfPart, partsFor, RELEASE_PARTS } from './release-parts.ts'
import { ROOT } from './tiers.ts'
import { RECORD } from './times.ts'

/** The file is committed, so that another machine can resume. */
const PASSES = join(import.meta.dirname, 'release-passes.json')

const readPasses = (): Record<string, string> => JSON.parse(readFileSync(PASSES, 'utf8'))

const FULL_RUN = 'all'

/** The name under which a pass of `.ci/run --all`, or of one of its shards, is recorded. */
export const fullRunName = (shard?: string): string => (shard === undefined ? FULL_RUN : `${FULL_RUN} ${shard}`)

export const isReleaseFile = (path: string): boolean => path.startsWith('test/release/') && path.endsWith('.test.ts')

/** All files of a part ask about the same paths. */
const verdicts = new Map<string, boolean>()

function isPathOf(part: string, path: string): boolean {
  const key = `${part} ${path}`
  if (!verdicts.has(key)) verdicts.set(key, callsFor(part, path))
  return verdicts.get(key) === true
}

function changesFor(name: string, commit: string): string[] | undefined {
  const changed = changesSince(commit)
  // The recorded times decide which files a shard has.
  if (!isReleaseFile(name))
    return changed?.filter((path) => (join(ROOT, path) === RECORD ? name !== FULL_RUN : join(ROOT, path) !== PASSES))
  const parts = partsFor([name])
  // A fix to one test file leaves the passes of the other files valid.
  return changed?.filter((path) => (isReleaseFile(path) ? path === name : parts.some((part) => isPathOf(part, path))))
}

/** Returns the names of all shards of the run that a shard belongs to. Other names have none. */
function shardsBeside(name: string): string[] {
  const count = isReleaseFile(name) ? 0 : Number(name.split('/')[1] ?? 0)
  return Array.from({ length: count }, (_, index) => fullRunName(`${index + 1}/${count}`))
}

/** A pass is current if none of the paths that it depends on has changed since. */
export function standingOf(name: string): { readonly isCurrent: boolean; readonly text: string } {
  const commit = readPasses()[name]
  if (commit === undefined) return { isCurrent: false, text: 'has no recorded pass' }
  const changed = changesFor(name, commit)
  const passed = `last passed at ${commit.slice(0, 8)}`
  if (changed === undefined) return { isCurrent: false, text: `${passed}, which this clone does not have` }
  if (changed.length === 0) return { isCurrent: true, text: `${passed}, and is unchanged` }
  return {
    isCurrent: false,
    text: `${passed}, before changes to ${plural(changed.length, 'file')}, such as ${changed[0]}`,
  }
}

function standingOfPart(part: string): string {
  const files = filesOfPart(part).map((file) => ({ file, ...standingOf(file) }))
  const left = files.filter(({ isCurrent }) => !isCurrent)
  const [first] = left
  if (first === undefined) return 'has passed, and is unchanged'
  return `has ${left.length} of ${plural(files.length, 'file')} left: ${first.file} ${first.text}`
}

export const releaseStandings = (): string =>
  [
    ...Object.keys(RELEASE_PARTS).map((part) => `${part.padEnd(11)} ${standingOfPart(part)}`),
    `${FULL_RUN.padEnd(11)} ${standingOf(FULL_RUN).text}`,
  ].join('\n')

/** Forgets a pass that this run could disprove, and returns the function that records the new one. */
export function beginPass(name: string): () => void {
  const record = (key: string, commit: string | undefined): void => {
    const entries = Object.entries({ ...readPasses(), [key]: commit }).toSorted(([a], [b]) => (a < b ? -1 : 1))
    writeFileSync(PASSES, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`)
  }
  const [head = 'HEAD'] = git(['rev-parse', 'HEAD']) ?? []
  const isCommitted = (): boolean => changesFor(name, head)?.length === 0
  const wasCommitted = isCommitted()
  const shards = shardsBeside(name)
  for (const key of shards.length > 0 ? [name, FULL_RUN] : [name]) if (standingOf(key).isCurrent) record(key, undefined)
  return () => {
    if (wasCommitted && isCommitted()) record(name, head)
    else console.log(`The pass of ${name} is not recorded, because its paths have uncommitted changes.`)
    if (shards.length > 0 && shards.every((shard) => standingOf(shard).isCurrent)) record(FULL_RUN, head)
  }
}
