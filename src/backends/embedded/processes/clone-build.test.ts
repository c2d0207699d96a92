import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { BUILD_RECORD, describeFile, isBuildCurrent } from './clone-build.ts'

let root: string
const at = (path: string) => join(root, path)

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'kobe-build-'))
  mkdirSync(at('.cache'))
  const files = ['one.ts', 'two.ts']
  for (const file of files) writeFileSync(at(file), 'first')
  writeFileSync(at(BUILD_RECORD), files.map((file) => describeFile(root, file)).join('\n'))
})
afterEach(() => rmSync(root, { recursive: true }))

test.for<[string, () => void]>([
  ['a source has grown', () => writeFileSync(at('two.ts'), 'second')],
  ['a source was replaced by an older one of its size', () => utimesSync(at('two.ts'), 1, 1)],
  ['a source was removed', () => rmSync(at('one.ts'))],
  ['the record is missing', () => rmSync(at(BUILD_RECORD))],
  ['the record is empty', () => writeFileSync(at(BUILD_RECORD), '')],
])('the build is outdated once %s', ([, change]) => {
  expect(isBuildCurrent(root)).toBe(true)
  change()
  expect(isBuildCurrent(root)).toBe(false)
})
