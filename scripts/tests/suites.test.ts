import { globSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ok } from '../../test/support/run.ts'
import { parseRequest } from './request.ts'
import { partsFor, RELEASE_PARTS, releaseAdvice } from './suites.ts'
import { filesOf, ROOT } from './tiers.ts'

test('every release file is in one part, and every part has a file', () => {
  expect(filesOf('release').filter((file) => partsFor([file]).length !== 1)).toEqual([])
  expect(partsFor(filesOf('release'))).toEqual(Object.keys(RELEASE_PARTS))
})

test('every pattern matches a file', () => {
  const patterns = Object.values(RELEASE_PARTS).flat()
  expect(patterns.filter((pattern) => globSync(pattern, { cwd: ROOT }).length === 0)).toEqual([])
})

test('the advice follows the changed paths', async () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'kobe-parts-'))
  const script = `git init -q
    for file in README.md src/backends/k3s/a.ts src/providers/capi/a.ts docs/a.md; do
      mkdir -p $(dirname $file); touch $file; git add .
      git -c user.name=test -c user.email=test@example.com -c commit.gpgSign=false commit -qm $file
    done`
  await ok('sh', ['-ec', script], { cwd: dir.path })
  expect(releaseAdvice(undefined, dir.path)).toBe('The changes since HEAD~1 call for no release tests.')
  expect(releaseAdvice('HEAD~3', dir.path)).toContain('`npm run test:release -- k3s capi`')
  expect(releaseAdvice('no-such-commit', dir.path)).toContain('cannot compare with no-such-commit')
})

test.each(Object.keys(RELEASE_PARTS))('the name %s chooses that whole part and no file of another', (part) => {
  const { phases, isChosen } = parseRequest(['release', part])
  for (const { name, files } of phases.flat()) expect(files.filter(isChosen)).toEqual(name === part ? files : [])
})
