/**
 * A cache for the gate and for `--resume`: a hash of the inputs with which each file and check last passed, and one of the whole tree.
 * The hashes cover contents and no commit, so a pass survives a rebase or a squash.
 */
import { hash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, relative } from 'node:path'
import { plural } from '../../src/base/plural.ts'
import { someOf } from '../../src/base/some-of.ts'
import { sharedCache } from '../assets/cache.ts'
import { changesSince, trackedFiles } from './git.ts'
import { filesOfPart, RELEASE_PARTS, type Suite, suitesOf } from './suites.ts'
import { ROOT } from './tiers.ts'
import { RECORD } from './times.ts'

/** All clones of a user share the file, because a pass depends only on contents. */
const PASSES = sharedCache('../passes.json')

/** Runs write this file, so it is no test's input. */
export const RECORDED_TIMES = relative(ROOT, RECORD)

/** A pass is the hash of its inputs. The hash of the tree follows after a space, if all of the tree was committed. */
type Passes = Record<string, string | undefined>

const readPasses = (): Passes => (existsSync(PASSES) ? JSON.parse(readFileSync(PASSES, 'utf8')) : {})

function updatePasses(changed: Passes): void {
  if (Object.keys(changed).length === 0) return
  const entries = Object.entries({ ...readPasses(), ...changed }).toSorted(([a], [b]) => (a < b ? -1 : 1))
  // The run of another clone must never read half of the file.
  const draft = `${PASSES}.${process.pid}`
  mkdirSync(dirname(PASSES), { recursive: true })
  writeFileSync(draft, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`)
  renameSync(draft, PASSES)
}

/** A hash is undefined if some of its paths are not committed, or if Git cannot tell. */
interface Hashes {
  readonly tree: string | undefined
  /** The inputs of a check, or of a file that is in no suite, are the whole tree. */
  readonly inputsOf: (name: string) => string | undefined
}

function currentHashes(): Hashes {
  const files = trackedFiles('HEAD')?.filter(({ path }) => path !== RECORDED_TIMES)
  const uncommitted = changesSince('HEAD')?.filter((path) => path !== RECORDED_TIMES)
  const hashOf = (isInput: (path: string) => boolean): string | undefined => {
    if (files === undefined || uncommitted?.some(isInput) !== false) return undefined
    const entries = files.filter(({ path }) => isInput(path)).map(({ entry }) => entry)
    return `sha256:${hash('sha256', entries.join('\n'))}`
  }
  const whole = hashOf(() => true)
  const inputsIn = (suites: readonly Suite[], file: string): string | undefined =>
    suites.length === 0 ? whole : hashOf((path) => path === file || suites.some(({ guards }) => guards(path)))
  return { tree: whole?.slice(-16), inputsOf: (name) => inputsIn(suitesOf(name), name) }
}

interface Standing {
  /** The inputs are committed, and have the recorded hash. */
  readonly isCurrent: boolean
  /** Nothing at all has changed since the pass. */
  readonly isOnThisTree: boolean
  readonly text: string
}

/** Reads the record and the tree once, and returns the function that tells how a file or check stands. */
export function readStandings(hashes = currentHashes()): (name: string) => Standing {
  const passes = readPasses()
  return (name) => {
    const [inputs, tree] = passes[name]?.split(' ') ?? []
    const outdated = (text: string): Standing => ({ isCurrent: false, isOnThisTree: false, text })
    if (inputs === undefined) return outdated('has no recorded pass')
    const current = hashes.inputsOf(name)
    if (current === undefined) return outdated('has inputs that are not committed')
    if (current !== inputs) return outdated('last passed with other inputs')
    return {
      isCurrent: true,
      isOnThisTree: tree !== undefined && tree === hashes.tree,
      text: 'has passed, and is unchanged',
    }
  }
}

export function releaseStandings(): string {
  const standingOf = readStandings()
  const standingOfPart = (part: string): string => {
    const files = filesOfPart(part)
    const left = files.filter((file) => !standingOf(file).isCurrent)
    const [first] = left
    if (first === undefined) return 'has passed, and is unchanged'
    return `has ${left.length} of ${plural(files.length, 'file')} left: ${first} ${standingOf(first).text}`
  }
  return [...RELEASE_PARTS.keys()].map((part) => `${part.padEnd(11)} ${standingOfPart(part)}`).join('\n')
}

/** The paths of a suite can miss a dependency, so only passes on one tree add up to a pass of the full run. */
export function fullRunStanding(names: readonly string[]): string {
  const standings = names.map(readStandings())
  const elsewhere = standings.filter(({ isOnThisTree }) => !isOnThisTree).length
  if (elsewhere === 0) return 'The full run has passed on this tree.'
  const left = standings.filter(({ isCurrent }) => !isCurrent).length
  return `Of the full run's ${names.length} files and checks, ${left} lack a current pass, and ${elsewhere} a pass on this tree.`
}

/** Forgets the passes that a run of these files and checks could disprove, and returns the function that records new ones. */
export function beginPasses(names: readonly string[]): (passed: readonly string[]) => void {
  const atStart = currentHashes()
  const standingOf = readStandings(atStart)
  updatePasses(Object.fromEntries(names.filter((name) => standingOf(name).isCurrent).map((name) => [name, undefined])))
  return (passed) => {
    const atEnd = currentHashes()
    const tree = atEnd.tree !== undefined && atEnd.tree === atStart.tree ? ` ${atEnd.tree}` : ''
    const isUnchanged = (name: string): boolean => {
      const inputs = atStart.inputsOf(name)
      return inputs !== undefined && inputs === atEnd.inputsOf(name)
    }
    const { kept = [], lost = [] } = Object.groupBy(passed, (name) => (isUnchanged(name) ? 'kept' : 'lost'))
    updatePasses(Object.fromEntries(kept.map((name) => [name, `${atEnd.inputsOf(name)}${tree}`])))
    if (lost.length > 0)
      console.log(
        `No pass is recorded for ${someOf(lost)}, because their paths have uncommitted changes or changed during the run. Commit them, and run again.`,
      )
  }
}
