import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, onTestFinished, test } from 'vitest'
import { aMemberRecord } from '../../../../test/support/fixtures/member-record.ts'
import { backUpMember } from './back-up-member.ts'
import { openMemberFolder } from './member-folder.ts'

const RECORD = aMemberRecord({
  name: 'm',
  uid: 'u',
  port: 1,
  launch: { id: 'l', at: 1, process: { pid: 1, startTime: 't' } },
  everReady: true,
})

test('a database that is written and checkpointed meanwhile is copied whole, and the copy names no process', async () => {
  const from = mkdtempSync(join(tmpdir(), 'kobe-member-'))
  const to = join(from, 'backup')
  await openMemberFolder(from).writeRecord(RECORD)
  const db = new DatabaseSync(join(from, 'data.sqlite'))
  db.exec(
    'PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; PRAGMA wal_autocheckpoint = 150',
  )
  db.exec('CREATE TABLE rows (n INTEGER PRIMARY KEY, content BLOB)')
  let written = 0
  const write = (): void => {
    db.exec(`INSERT INTO rows VALUES (${++written}, randomblob(2000))`)
    // The writes end at some point, so that a slow disk cannot exhaust the attempts.
    if (written < 600) next = setImmediate(write)
  }
  let next = setImmediate(write)
  onTestFinished(() => {
    clearImmediate(next)
    db.close()
    rmSync(from, { recursive: true })
  })
  for (let round = 0; round < 5; round++) {
    const before = written
    await backUpMember(from, to)
    const copy = new DatabaseSync(join(to, 'data.sqlite'))
    expect(copy.prepare('PRAGMA integrity_check').get()).toEqual({ integrity_check: 'ok' })
    expect(copy.prepare('SELECT count(*) AS n FROM rows').get()?.['n']).toBeGreaterThanOrEqual(before)
    copy.close()
  }
  expect(await openMemberFolder(to).readRecord()).toEqual({ ...RECORD, desired: 'Stopped', launch: undefined })
})
