import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import type { ManifestEntry } from '../../api/v1alpha1/cluster-instance.ts'
import type { MemberTarget } from '../backend.ts'
import { inspect } from './inspect.ts'

const dir = mkdtempSync(join(tmpdir(), 'kobe-inspect-'))
afterAll(() => rmSync(dir, { recursive: true }))

function folder(name: string, record?: string): ManifestEntry {
  const path = join(dir, name)
  mkdirSync(path)
  if (record !== undefined) writeFileSync(join(path, 'member.json'), record)
  return { kind: 'Directory', name: path, uid: `${path}@${statSync(dir, { bigint: true }).ino}` }
}

async function stateOf(entry: ManifestEntry) {
  const target: Partial<MemberTarget> = { name: 'member', uid: 'ours', creationManifest: [entry] }
  return (await inspect(dir, target as MemberTarget))[0]?.state
}

test('counts a resource as absent when something else has reused its directory, PID or port', async () => {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const record = JSON.stringify({ schema: 1, name: 'member', uid: 'theirs', host: '', desired: 'Running' })
  expect(await stateOf(folder('member', record))).toBe('absent')
  expect(await stateOf({ kind: 'Process', name: `${process.pid}`, uid: `${process.pid}@earlier` })).toBe('absent')
  expect(await stateOf({ kind: 'Port', name: `127.0.0.1:${(server.address() as AddressInfo).port}`, uid: 'AB' })).toBe(
    'absent',
  )
})

test('does not report a directory as absent when its record is missing or unreadable', async () => {
  expect(await stateOf(folder('half-removed'))).toBe('present')
  expect(await stateOf(folder('damaged', '{'))).toBe('unknown')
})

test('refuses to inspect a member of another state folder', async () => {
  const path = join(dir, 'elsewhere')
  await expect(stateOf({ kind: 'Directory', name: path, uid: `${path}@0` })).rejects.toThrow('another state folder')
})
