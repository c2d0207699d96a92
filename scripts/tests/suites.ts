/** Finds the suites of a test file, and those that a change calls for. The parts of the release tier are suites too. */
import { basename } from 'node:path'
import type { Change } from './git.ts'
import { SUITE_PATHS } from './suite-paths.ts'
import { filesOf } from './tiers.ts'

export interface Suite {
  readonly name: string
  /** Reports whether a path is one of the suite's test files or helpers. */
  readonly has: (path: string) => boolean
  /** Reports whether a change of a path concerns all of the suite's files. A fix to one of them leaves the others alone. */
  readonly guards: (path: string) => boolean
}

const GLOB_SYNTAX: Readonly<Record<string, string>> = {
  '**': '.*',
  '*': '[^/]*',
  '{': '(?:',
  ',': '|',
  '}': ')',
  '.': '\\.',
}

/** `matchesGlob` compiles its pattern at every call, which is too slow for every pattern and every file of the repository. */
export function globMatcher(globs: readonly string[]): (path: string) => boolean {
  const pattern = new RegExp(
    `^${`{${globs.join()}}`.replace(/\*\*|[*{,}.]/g, (token) => GLOB_SYNTAX[token] ?? token)}$`,
  )
  return (path) => pattern.test(path)
}

export const SUITES: readonly Suite[] = Object.entries(SUITE_PATHS).map(([name, paths]) => {
  const has = globMatcher([`test/${name}{.test.ts,/**}`])
  const isListed = globMatcher(paths)
  return { name, has, guards: (path) => (has(path) ? !path.endsWith('.test.ts') : isListed(path)) }
})

export const suitesOf = (file: string): Suite[] => SUITES.filter(({ has }) => has(file))

/** By the name of the part's folder. */
export const RELEASE_PARTS: ReadonlyMap<string, Suite> = new Map(
  SUITES.filter(({ name }) => name.startsWith('release/')).map((suite) => [basename(suite.name), suite]),
)

export const filesOfPart = (part: string): string[] =>
  filesOf('release').filter((file) => RELEASE_PARTS.get(part)?.has(file))

export const partsFor = (changed: readonly string[]): string[] =>
  [...RELEASE_PARTS].filter(([, { has, guards }]) => changed.some(has) || changed.some(guards)).map(([part]) => part)

export function releaseAdvice({ base, paths }: Change): string {
  if (paths === undefined)
    return `Git cannot compare with ${base}, so it is unknown which release tests to run. Name a commit with --since.`
  const parts = partsFor(paths)
  const tests = parts.length === 0 ? 'no release tests' : `\`npm run test:release -- ${parts.join(' ')}\``
  return `The changes since ${base} call for ${tests}.`
}
