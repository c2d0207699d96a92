import { globSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ok } from '../../test/support/run.ts'
import { latestChange } from './git.ts'
import { filesIn, filesOutsideGate } from './phases.ts'
import { parseRequest } from './request.ts'
import { SUITE_PATHS } from './suite-paths.ts'
import { filesOfPart, globMatcher, partsFor, RELEASE_PARTS, releaseAdvice, SUITES, suitesOf } from './suites.ts'
import { filesOf, ROOT, TIER_NAMES } from './tiers.ts'

test('every release file is in one part, and every part has a file', () => {
  expect(filesOf('release').filter((file) => partsFor([file]).length !== 1)).toEqual([])
  expect(partsFor(filesOf('release'))).toEqual([...RELEASE_PARTS.keys()])
})

test('every pattern matches a file', () => {
  const patterns = [...new Set(Object.values(SUITE_PATHS).flat())]
  expect(patterns.filter((pattern) => globSync(pattern, { cwd: ROOT }).length === 0)).toEqual([])
})

test('every suite has a file, and every file outside of the fixed gate has a suite', () => {
  const files = TIER_NAMES.flatMap(filesOf)
  expect(SUITES.filter(({ has }) => !files.some(has)).map(({ name }) => name)).toEqual([])
  expect(filesOutsideGate().filter((file) => suitesOf(file).length === 0)).toEqual([])
})

test.for([
  ['src/{a,b/{c,d}}/**', 'src/b/d/e/f.ts', true],
  ['src/{a,b/{c,d}}/**', 'src/b/e.ts', false],
  ['src/*.ts', 'src/a/b.ts', false],
  ['a.ts', 'a.tsx', false],
  ['a.ts', 'a-ts', false],
] as const)('%s matches %s: %s', ([glob, path, expected]) => {
  expect(globMatcher([glob])(path)).toBe(expected)
})

test('the advice follows the changed paths', async () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'kobe-parts-'))
  const script = `git init -q
    for file in README.md src/backends/k3s/a.ts src/providers/capi/a.ts docs/a.md; do
      mkdir -p $(dirname $file); touch $file; git add .
      git -c user.name=test -c user.email=test@example.com -c commit.gpgSign=false commit -qm $file
    done`
  await ok('sh', ['-ec', script], { cwd: dir.path })
  expect(releaseAdvice(latestChange(undefined, dir.path))).toBe('The changes since HEAD~1 call for no release tests.')
  expect(releaseAdvice(latestChange('HEAD~3', dir.path))).toContain('`npm run test:release -- k3s capi`')
  expect(releaseAdvice(latestChange('no-such-commit', dir.path))).toContain('cannot compare with no-such-commit')
})

test.each([...RELEASE_PARTS.keys()])('the name %s chooses that whole part and no file of another', (part) => {
  const { phases, isChosen } = parseRequest(['release', part])
  expect(filesIn(phases).filter(isChosen)).toEqual(filesOfPart(part))
})
