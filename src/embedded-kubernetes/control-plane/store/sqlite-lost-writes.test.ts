/** A log that has lost acknowledged writes is reported, and no other log is. */
import { spawnSync } from 'node:child_process'
import { copyFileSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { dropsCommits } from './sqlite-log.ts'
import { openSqlitePersistence } from './sqlite-persistence.ts'

const root = mkdtempSync(join(tmpdir(), 'lost-writes-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const WRITES = 20
const HEADER = 32
const FRAME = 24 + 4096

const newPath = (): string => join(mkdtempSync(join(root, 'store-')), 'data')
const logOf = (path: string): Buffer => readFileSync(`${path}-wal`)
const row = (revision: number) => ({ resource: 'things', key: `k${revision}`, revision, text: '{}' })
const ROWS = Array.from({ length: WRITES }, (_, index) => row(index + 1))

type Harm = (log: Buffer) => Buffer
const flip = (log: Buffer, at: number): Buffer => log.fill(log.readUInt8(at) ^ 1, at, at + 1)
const harmLog = (path: string, harm: Harm): void => writeFileSync(`${path}-wal`, harm(logOf(path)))

function open(path: string) {
  const store = openSqlitePersistence({ path })
  onTestFinished(() => store.close())
  return store
}

function running() {
  const path = newPath()
  const store = open(path)
  for (const one of ROWS) store.put(one)
  return { path, store }
}

function copyOf(path: string): string {
  const copy = newPath()
  cpSync(dirname(path), dirname(copy), { recursive: true })
  return copy
}

/** Returns the path of a store whose process has written the rows, deleted the first, and was killed. */
function killed(): string {
  const path = newPath()
  const script = `
    import { openSqlitePersistence } from '${new URL('./sqlite-persistence.ts', import.meta.url)}'
    const store = openSqlitePersistence(${JSON.stringify({ path })})
    for (const row of ${JSON.stringify(ROWS)}) store.put(row)
    store.remove('things', 'k1', ${WRITES + 1})
    process.kill(process.pid, 'SIGKILL')`
  expect(spawnSync(process.execPath, ['--input-type=module', '--eval', script]).signal).toBe('SIGKILL')
  return path
}

describe('lost writes are reported', () => {
  it.each<[string, Harm]>([
    ['is cut between two frames', (log) => log.subarray(0, HEADER + 20 * FRAME)],
    ['is empty', (log) => log.subarray(0, 0)],
    ['is damaged in its last write', (log) => flip(log, log.length - 1)],
  ])('if the log of a killed process %s', (_what, harm) => {
    const path = killed()
    harmLog(path, harm)
    expect(open(path).lostWrites).toContain(`${path} lost its latest writes`)
  })

  it.each<[string, Harm]>([
    ['a page', (log) => flip(log, HEADER + 20 * FRAME + 100)],
    ['the salt of a frame', (log) => flip(log, HEADER + 20 * FRAME + 11)],
    ['the salt of the header', (log) => flip(log, 17)],
    ['its first frames', (log) => log.fill(0, 0, 3 * FRAME)],
  ])('if a copy of the log is damaged in %s', (_what, harm) => {
    const path = copyOf(running().path)
    harmLog(path, harm)
    const store = open(path)
    expect([...store.load()].length).toBeLessThan(WRITES)
    expect(store.lostWrites).toBeDefined()
  })

  it('at every start until the kept log is deleted, and their revisions are not used again', () => {
    const path = copyOf(running().path)
    harmLog(path, (log) => flip(log, HEADER + 20 * FRAME + 100))
    const damaged = logOf(path)
    const { revision } = open(path)
    expect(revision).toBeGreaterThan(WRITES)
    expect(readFileSync(`${path}.damaged-log`).equals(damaged)).toBe(true)
    expect(open(copyOf(path)).lostWrites).toBeDefined()
    rmSync(`${path}.damaged-log`)
    expect(open(copyOf(path))).toMatchObject({ lostWrites: undefined, revision })
  })
})

describe('no loss is reported', () => {
  it('after a kill', () => {
    expect(open(killed())).toMatchObject({ lostWrites: undefined, revision: WRITES + 1 })
  })

  it('for a last write that is cut off anywhere, or of which any sector is missing', () => {
    const { path, store } = running()
    const acknowledged = logOf(path).length
    store.put({ ...row(WRITES + 1), text: 'x'.repeat(20_000) })
    const log = logOf(path)
    for (let at = acknowledged; at + 512 < log.length; at += 512) {
      expect(dropsCommits(log.subarray(0, at))).toBe(false)
      expect(dropsCommits(Buffer.from(log).fill(0, at, at + 512))).toBe(false)
    }
  })

  it('for a backup that is put over the files of a killed process', () => {
    const backup = copyOf(running().path)
    const path = killed()
    for (const suffix of ['', '-wal']) copyFileSync(backup + suffix, path + suffix)
    expect(open(path)).toMatchObject({ lostWrites: undefined, revision: WRITES })
  })

  it('for a copy that took the mark later than the log', () => {
    const { path, store } = running()
    const copy = copyOf(path)
    store.put(row(WRITES + 1))
    copyFileSync(`${path}-mark`, `${copy}-mark`)
    expect(open(copy).lostWrites).toBeUndefined()
  })

  it('for a log that SQLite is overwriting, even if the writes overtake its copy', () => {
    const { path, store } = running()
    for (let revision = WRITES + 1; revision <= 550; revision++) store.put(row(revision))
    const early = logOf(path)
    for (let revision = 551; revision <= 750; revision++) store.put(row(revision))
    const late = logOf(path)
    expect(late.length).toBe(early.length)
    const overtaken = Buffer.concat([early.subarray(0, 300 * FRAME), late.subarray(300 * FRAME)])
    expect([early, late, overtaken].map(dropsCommits)).toEqual([false, false, false])
    expect(dropsCommits(flip(late, 300 * FRAME))).toBe(true)
  })
})
