/** What a damaged or old storage file gives back: only what was written, and every loss by name. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { afterAll, beforeEach, describe, expect, it } from 'vitest'
import { seededRandom } from '../../../../test/support/fixtures/seeded-random.ts'
import type { PersistedRow } from './persistence.ts'
import { openSqlitePersistence } from './sqlite-persistence.ts'

const folder = mkdtempSync(join(tmpdir(), 'damage-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
let path = ''
let count = 0
beforeEach(() => {
  count += 1
  path = join(folder, `${count}.db`)
})

const COUNT = 60
const ROUNDS = 40
const ROWS: readonly PersistedRow[] = Array.from({ length: COUNT }, (_, at) => {
  const name = `object-${String(at).padStart(3, '0')}`
  const metadata = { name, namespace: 'ns', resourceVersion: String(at + 1) }
  const text = JSON.stringify({ metadata, data: { value: `value-of-${name}-`.repeat(30) } })
  return { resource: 'things', key: `ns/${name}`, revision: at + 1, text }
})

function writeRows(): void {
  const store = openSqlitePersistence({ path })
  for (const row of ROWS) store.put(row)
  store.close()
}

function open() {
  const store = openSqlitePersistence({ path })
  const rows = [...store.load()]
  store.close()
  return { rows, damaged: store.damaged, revision: store.revision }
}

function damage(change: (bytes: Buffer) => void): void {
  const bytes = readFileSync(path)
  change(bytes)
  writeFileSync(path, bytes)
}

const others = (key: string) => ROWS.filter((row) => row.key !== key)

describe('a flipped byte', () => {
  it('inside a value: reports and sets aside the object, and serves the others', () => {
    writeRows()
    damage((bytes) => bytes.write('V', bytes.indexOf('value-of-object-007')))
    const { rows, damaged, revision } = open()
    expect(rows).toEqual(others('ns/object-007'))
    expect(damaged).toMatchObject([{ resource: 'things', key: 'ns/object-007' }])
    expect(revision).toBeGreaterThan(COUNT)
    const kept = readdirSync(damaged[0]?.keptIn ?? '')
    expect(kept).toEqual([`${count}.db`, 'things_ns_object-007.json'])
  })

  it('is still reported after a restart, until the object is discarded', () => {
    writeRows()
    damage((bytes) => bytes.write('V', bytes.indexOf('value-of-object-007')))
    const [lost] = open().damaged
    expect(open().damaged).toEqual([lost])
    const store = openSqlitePersistence({ path })
    store.giveUp({ resource: 'things', key: 'ns/object-007' })
    store.close()
    expect(open().damaged).toEqual([])
  })

  it('in one of the two copies of a key loses no data', () => {
    writeRows()
    damage((bytes) => bytes.write('x', bytes.lastIndexOf('thingsns/object-011')))
    expect(open()).toMatchObject({ rows: ROWS, damaged: [] })
  })

  it('anywhere: never serves corrupt data, and reports every lost object by name', {
    timeout: 300_000,
  }, () => {
    writeRows()
    const whole = readFileSync(path)
    const random = seededRandom(7)
    for (let round = 0; round < ROUNDS; round += 1) {
      const at = Math.floor(random() * whole.length)
      // Another format in the header is the one thing that is believed: such a file is refused, and stays.
      if (at >= 60 && at < 64) continue
      const bytes = Buffer.from(whole)
      bytes.writeUInt8(whole.readUInt8(at) ^ (1 << Math.floor(random() * 8)), at)
      writeFileSync(path, bytes)
      const { rows, damaged } = open()
      const served = new Set(rows.map(({ key }) => key))
      expect(rows, `byte ${at}`).toEqual(ROWS.filter(({ key }) => served.has(key)))
      const named = new Set(damaged.map(({ key }) => key))
      expect(
        ROWS.filter(({ key }) => !served.has(key) && !named.has(key)),
        `byte ${at}`,
      ).toEqual([])
    }
  })
})

const PAGE = 4096
const openingFails = () => expect(() => openSqlitePersistence({ path, mustExist: true }))

describe('a damaged part of the file', () => {
  it('in the first page: recovers all objects', () => {
    writeRows()
    damage((bytes) => bytes.fill(0xff, 0, PAGE))
    expect(open()).toMatchObject({ rows: ROWS, damaged: [] })
  })

  it('in a page of objects: reports the lost objects by name', () => {
    writeRows()
    damage((bytes) => {
      const page = Math.floor(bytes.indexOf('value-of-object-030') / PAGE)
      bytes.fill(0xff, page * PAGE, (page + 1) * PAGE)
    })
    const { rows, damaged } = open()
    expect(damaged.map(({ key }) => key)).toContain('ns/object-030')
    expect([...rows, ...damaged].map(({ key }) => key).sort()).toEqual(ROWS.map(({ key }) => key))
  })

  it('a truncated file: reports the lost objects by name', () => {
    writeRows()
    truncateSync(path, Math.floor(readFileSync(path).length / 2))
    const { rows, damaged } = open()
    expect([...rows, ...damaged].map(({ key }) => key).sort()).toEqual(ROWS.map(({ key }) => key))
  })

  it('in both objects and names: refuses the file, leaves it unchanged, and writes a recovered copy', () => {
    writeRows()
    damage((bytes) => {
      bytes.fill(0xff, 2 * PAGE, 3 * PAGE)
      bytes.fill(0xff, bytes.length - 3 * PAGE)
    })
    const before = readFileSync(path)
    openingFails().toThrowError(
      expect.objectContaining({ code: 'Corrupt', message: expect.stringContaining('.recovered') }),
    )
    expect(readFileSync(path).equals(before)).toBe(true)
    path = `${path}.recovered`
    expect(open().rows.length).toBeGreaterThan(0)
  })

  it('an empty or missing file that must exist: fails instead of starting empty', () => {
    writeFileSync(path, '')
    openingFails().toThrowError(expect.objectContaining({ code: 'Corrupt', message: expect.stringContaining('empty') }))
    rmSync(path)
    openingFails().toThrowError(expect.objectContaining({ code: 'Corrupt' }))
    expect(existsSync(path)).toBe(false)
  })
})

describe('a file in format version 1', () => {
  function writeFirstFormat(): void {
    const db = new DatabaseSync(path)
    db.exec(`
      PRAGMA journal_mode = WAL;
      CREATE TABLE objects (
        resource TEXT NOT NULL, key TEXT NOT NULL, revision INTEGER NOT NULL, body TEXT NOT NULL,
        PRIMARY KEY (resource, key)
      ) STRICT;
      CREATE TABLE counters (name TEXT PRIMARY KEY, value INTEGER NOT NULL) STRICT, WITHOUT ROWID;
      INSERT INTO counters VALUES ('revision', 100);
      PRAGMA application_id = ${0x4b6f6265};
      PRAGMA user_version = 1;
    `)
    const put = db.prepare('INSERT INTO objects VALUES (?, ?, ?, ?)')
    for (const row of ROWS) put.run(row.resource, row.key, row.revision, row.text)
    db.close()
  }

  it('opens with all objects, and has checksums from then on', () => {
    writeFirstFormat()
    expect(open()).toEqual({ rows: ROWS, damaged: [], revision: 100 })
    damage((bytes) => bytes.write('V', bytes.indexOf('value-of-object-007')))
    expect(open().damaged).toMatchObject([{ key: 'ns/object-007' }])
  })

  it('sets aside an object that is not valid JSON, and serves the others', () => {
    writeFirstFormat()
    damage((bytes) => bytes.write('#', bytes.indexOf('"data":{"value":"value-of-object-007')))
    const { rows, damaged } = open()
    expect(rows).toEqual(others('ns/object-007'))
    expect(damaged).toMatchObject([{ key: 'ns/object-007' }])
  })

  it('is left unchanged when the upgraded file cannot be written', () => {
    writeFirstFormat()
    const before = readFileSync(path)
    // Stands in the way as a full disk does.
    mkdirSync(`${path}.new`)
    openingFails().toThrowError(
      expect.objectContaining({ code: 'WriteFailed', message: expect.stringContaining('MB') }),
    )
    expect(readFileSync(path).equals(before)).toBe(true)
  })
})
