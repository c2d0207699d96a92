/**
 * A cache for `--resume`: a hash of the inputs with which each file of the release tier, the full run and each of its shards last
 * passed. The hash covers contents and no commit, so a pass survives a rebase or a squash.
 */
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { plural } from '../../src/base/plural.ts'
import { changesSince, trackedFiles } from './git.ts'
import { callsFor, filesOfPart, partsFor, RELEASE_PARTS } from './suites.ts'
import { ROOT } from './tiers.ts'
import { RECORD } from './times.ts'

/** The file is committed, so that another machine can resume. */
const PASSES = join(import.meta.dirname, 'passes.json')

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

/** Returns a test for the paths that a pass depends on. */
function inputsOf(name: string): (path: string) => boolean {
  // The recorded times decide which files a shard has.
  if (!isReleaseFile(name))
    return (path) => (join(ROOT, path) === RECORD ? name !== FULL_RUN : join(ROOT, path) !== PASSES)
  const parts = partsFor([name])
  // A fix to one test file leaves the passes of the other files valid.
  return (path) => (isReleaseFile(path) ? path === name : parts.some((part) => isPathOf(part, path)))
}

function hashAt(name: string, commit: string): string | undefined {
  const isInput = inputsOf(name)
  const inputs = trackedFiles(commit)?.filter(({ path }) => isInput(path))
  return (
    inputs &&
    `sha256:${createHash('sha256')
      .update(inputs.map(({ entry }) => entry).join('\n'))
      .digest('hex')}`
  )
}

/** Returns the hash of a pass's inputs, or undefined if some are not committed or Git cannot tell. */
const currentHash = (name: string): string | undefined =>
  changesSince('HEAD')?.some(inputsOf(name)) === false ? hashAt(name, 'HEAD') : undefined

/** Returns the names of all shards of the run that a shard belongs to. Other names have none. */
function shardsBeside(name: string): string[] {
  const count = isReleaseFile(name) ? 0 : Number(name.split('/')[1] ?? 0)
  return Array.from({ length: count }, (_, index) => fullRunName(`${index + 1}/${count}`))
}

/** A pass is current if its inputs are committed and have the recorded hash. */
export function standingOf(name: string): { readonly isCurrent: boolean; readonly text: string } {
  const recorded = readPasses()[name]
  if (recorded === undefined) return { isCurrent: false, text: 'has no recorded pass' }
  const current = currentHash(name)
  if (current === recorded) return { isCurrent: true, text: 'has passed, and is unchanged' }
  return {
    isCurrent: false,
    text: current === undefined ? 'has inputs that are not committed' : 'last passed with other inputs',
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
  const record = (key: string, hash: string | undefined): void => {
    const entries = Object.entries({ ...readPasses(), [key]: hash }).toSorted(([a], [b]) => (a < b ? -1 : 1))
    writeFileSync(PASSES, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`)
  }
  const hashAtStart = currentHash(name)
  const shards = shardsBeside(name)
  for (const key of shards.length > 0 ? [name, FULL_RUN] : [name]) if (standingOf(key).isCurrent) record(key, undefined)
  return () => {
    const hash = currentHash(name)
    if (hash !== undefined && hash === hashAtStart) record(name, hash)
    else {
      const cause = hash === undefined ? 'have uncommitted changes' : 'changed during the run'
      console.log(`The pass of ${name} is not recorded, because its paths ${cause}.`)
    }
    if (shards.length > 0 && shards.every((shard) => standingOf(shard).isCurrent))
      record(FULL_RUN, currentHash(FULL_RUN))
  }
}
