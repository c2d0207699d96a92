import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { tarOf } from './tar.ts'

let dir: string

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'kobe-tar-'))
})
afterEach(() => rmSync(dir, { recursive: true }))

test("the machine's tar restores folders, modes, long names and the targets of links", async () => {
  const content = randomBytes(3_000_001)
  const longName = 'é'.repeat(90)
  mkdirSync(join(dir, 'state/empty'), { recursive: true, mode: 0o700 })
  writeFileSync(join(dir, 'program'), content, { mode: 0o700 })
  writeFileSync(join(dir, 'state', longName), '')
  symlinkSync('../program', join(dir, 'state/link'))
  const copy = mkdtempSync(join(dir, 'copy-'))
  execFileSync('tar', ['-xf', '-', '-C', copy], { input: await buffer(tarOf(dir, ['./state'], { withOwners: true })) })
  expect(readFileSync(join(copy, 'state/link')).equals(content)).toBe(true)
  expect(readFileSync(join(copy, 'state', longName), 'utf8')).toBe('')
  expect(['empty', 'link'].map((name) => statSync(join(copy, 'state', name)).mode)).toEqual([0o40700, 0o100700])
})

test('an archive begins with the plain header of its first file, by which Docker recognises it', async () => {
  writeFileSync(join(dir, 'Dockerfile'), 'FROM scratch')
  const archive = await buffer(tarOf(dir, ['Dockerfile']))
  expect(archive.toString('latin1', 0, 524)).toMatch(/^Dockerfile\0.{246}ustar\0.*FROM scratch$/s)
})

test('a missing file fails the stream', async () => {
  writeFileSync(join(dir, 'first'), 'text')
  await expect(buffer(tarOf(dir, ['first', 'missing']))).rejects.toMatchObject({ code: 'ENOENT' })
})
