import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { aMemberRecord } from '../../../../test/support/fixtures/member-record.ts'
import { type MemberFolder, openMemberFolder } from './member-folder.ts'
import { CorruptRecordError, type MemberRecord } from './member-record.ts'

const pki = { caCert: 'a', caKey: 'b', servingCert: 'c', servingKey: 'd', adminCert: 'e', adminKey: 'f' }
const record = aMemberRecord({
  name: 'm',
  uid: 'u',
  storage: 'memory',
  tokens: [{ token: 'secret', user: 'a', groups: [] }],
})

let root: string
let folder: MemberFolder

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'kobe-folder-'))
  folder = openMemberFolder(join(root, 'm'))
})
afterEach(() => rm(root, { recursive: true, force: true }))

async function mode(name: string): Promise<number> {
  return (await stat(join(folder.path, name))).mode & 0o777
}

describe('a member folder', () => {
  test('keeps what is written', async () => {
    expect(await folder.readRecord()).toBeUndefined()
    await folder.create(async () => pki)
    await folder.writeRecord(record)
    expect(await folder.readRecord()).toEqual(record)
    expect(await folder.readPki()).toEqual(pki)
  })

  test('can be read by its owner only, and so can its files', async () => {
    await folder.create(async () => pki)
    await folder.writeRecord(record)
    expect(await Promise.all(['.', 'pki', 'pki/admin.key.pem', 'member.json'].map(mode))).toEqual([
      0o700, 0o700, 0o600, 0o600,
    ])
  })

  test('replaces a partially written folder', async () => {
    await mkdir(join(folder.path, 'pki'), { recursive: true })
    await writeFile(join(folder.path, 'pki', 'ca.crt.pem'), 'half')
    await folder.create(async () => pki)
    expect(await folder.readPki()).toEqual(pki)
  })

  test('ignores the readiness of another launch', async () => {
    await mkdir(folder.path)
    const ready = { launch: 'one', port: 1, process: { pid: 1, startTime: '' } }
    await writeFile(join(folder.path, 'ready.json'), JSON.stringify(ready))
    expect(await folder.readReady('one')).toEqual(ready)
    expect(await folder.readReady('two')).toBeUndefined()
  })

  test.each(['', '{', '{"schema":2}', '[]', 'null'])(
    'a damaged record %j is an error that names the file',
    async (text) => {
      await mkdir(folder.path)
      await writeFile(join(folder.path, 'member.json'), text)
      const error = await folder.readRecord().catch((thrown: unknown) => thrown)
      expect(error).toBeInstanceOf(CorruptRecordError)
      expect(String(error)).toContain(join(folder.path, 'member.json'))
    },
  )

  test('returns the last line of a log of any length', async () => {
    await mkdir(folder.path)
    expect(await folder.lastLogLine()).toBeUndefined()
    await writeFile(join(folder.path, 'log.txt'), `${'line\n'.repeat(2000)}the end\n\n`)
    expect(await folder.lastLogLine()).toBe('the end')
  })

  test('is removed completely, and removal is idempotent', async () => {
    await folder.create(async () => pki)
    await folder.writeRecord(record)
    await folder.remove()
    await folder.remove()
    expect(await readdir(root)).toEqual([])
  })

  test('a failed write keeps the old content and leaves no temporary file', async () => {
    await folder.create(async () => pki)
    await folder.writeRecord(record)
    const cyclic = { ...record, tokens: [] as unknown[] }
    cyclic.tokens.push(cyclic)
    expect(() => folder.writeRecord(cyclic as unknown as MemberRecord)).toThrow(TypeError)
    expect(await readFile(join(folder.path, 'member.json'), 'utf8')).toContain('"uid": "u"')
    expect((await readdir(folder.path)).toSorted()).toEqual(['member.json', 'pki'])
  })
})
