import { X509Certificate } from 'node:crypto'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { createPki } from '../../embedded-kubernetes/control-plane/index.ts'
import { systemClock } from '../../kube/clock.ts'
import { certificatesIn } from './authority/authority.ts'
import { ensureServingCertificate, type SelfIssued } from './serving-certificate.ts'
import { createTlsContext } from './tls-refresh.ts'

const HOSTS = ['127.0.0.1', 'localhost']
const DAY_MS = 86_400_000
let dir: string
let said: string[]
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'kobe-tls-'))
  said = []
})
afterEach(() => rmSync(dir, { recursive: true, force: true }))

const write = (name: string, text: string) => writeFileSync(join(dir, name), text)
const read = (name: string) => readFileSync(join(dir, name), 'utf8')
const signedBy = ({ cert }: SelfIssued, ca: string) =>
  new X509Certificate(cert).verify(new X509Certificate(ca).publicKey)

/** Simulates a refresh of `running` if it is given, and a start otherwise. */
function ensure(laterMs = 0, running?: SelfIssued, hosts = HOSTS): Promise<SelfIssued> {
  const clock = { ...systemClock, now: () => Date.now() + laterMs }
  return ensureServingCertificate(dir, hosts, { clock, warn: (message) => said.push(message) }, running)
}

async function plantCa(validDays: number, { withKey = true } = {}): Promise<string> {
  const pki = await createPki({ hosts: HOSTS, validDays })
  write('ca.crt', pki.caCert)
  write('serving.crt', pki.servingCert)
  write('serving.key', pki.servingKey)
  if (withKey) write('ca.key', pki.caKey)
  return pki.caCert
}

test('creates a private certificate without warnings, and reuses it at the next start', async () => {
  const first = await ensure()
  expect(await ensure()).toEqual(first)
  expect(readdirSync(dir)).toEqual(['ca.crt', 'ca.key', 'serving.crt', 'serving.key'])
  expect(statSync(join(dir, 'serving.key')).mode & 0o777).toBe(0o600)
  expect(new X509Certificate(first.cert).checkIP('127.0.0.1')).toBe('127.0.0.1')
  expect(said).toEqual([])
})

test.each([
  ['it covers another address now', [...HOSTS, '10.1.2.3'], 0],
  ['it is about to expire', HOSTS, 340 * DAY_MS],
])('it is reissued from the same CA when %s', async (_why, hosts, laterMs) => {
  const first = await ensure()
  const second = await ensure(laterMs, first, hosts)
  expect(second.cert).not.toBe(first.cert)
  expect(second.ca).toBe(first.ca)
})

test('recreates a file that a crash truncated', async () => {
  const { cert } = await ensure()
  write('serving.crt', cert.slice(0, 100))
  expect((await ensure()).cert).toBe(read('serving.crt'))
})

test('replicas with different names share one CA, and each keeps its own certificate', async () => {
  const [one, other] = await Promise.all([ensure(), ensure(0, undefined, ['kobe.test'])])
  expect(one.ca).toBe(other.ca)
  expect(await ensure(0, one)).toEqual(one)
  expect(await ensure(0, other, ['kobe.test'])).toEqual(other)
})

test.each([true, false])(
  'a CA near its end serves to its last minute beside its successor (key: %s)',
  async (withKey) => {
    const old = await plantCa(29, { withKey })
    const announced = await ensure()
    const [first, next = ''] = certificatesIn(announced.ca)
    expect([first, read('ca.crt')]).toEqual([old, old + next])
    expect(said).toEqual([expect.stringContaining('Both CAs are trusted until')])
    expect(signedBy(announced, old)).toBe(true)
    expect((await ensure(29 * DAY_MS - 120_000, announced)).cert).toBe(announced.cert)

    const switched = await ensure(29 * DAY_MS - 50_000, announced)
    expect([signedBy(switched, next), switched.ca]).toEqual([true, next + old])
    expect(said.at(-1)).toContain('was replaced by its successor')
    expect(await ensure(29 * DAY_MS, switched)).toMatchObject({ cert: switched.cert, ca: next })
    expect([read('ca.crt'), readdirSync(dir).length]).toEqual([next, 4])
  },
)

test('a deleted CA is restored, unless it has expired', async () => {
  const running = await ensure()
  rmSync(dir, { recursive: true })
  expect(await ensure(0, running)).toEqual(running)
  expect(read('ca.crt')).toBe(running.ca)

  rmSync(dir, { recursive: true })
  const { caCert: cert, caKey: key } = await createPki({ hosts: [], validDays: 1 })
  await ensure(2 * DAY_MS, { ...running, authority: { current: { cert, key }, others: [] } })
  expect(read('ca.crt')).not.toContain(cert)
  expect(said).toEqual([expect.stringContaining('because it has expired')])
})

test('keeps and warns about an invalid rotation request, and executes a valid one once', async () => {
  const first = await ensure()
  write('rotate', '30 days\n')
  expect([await ensure(0, first), read('rotate')]).toEqual([first, '30 days\n'])
  expect(said).toEqual([expect.stringContaining('such as 720h')])
  write('rotate', '1h\n')
  const announced = await ensure(0, first)
  expect([announced.cert, certificatesIn(announced.ca).length]).toEqual([first.cert, 2])
  expect((await ensure(3_600_000, announced)).ca).toBe(certificatesIn(announced.ca)[1])
})

test('a CA that does not belong to its key is refused, not overwritten', async () => {
  await ensure()
  const other = await plantCa(999, { withKey: false })
  await expect(ensure()).rejects.toThrow('no certificate that belongs to ca.key')
  expect(read('ca.crt')).toBe(other)
})

test('a crash between the files of a replacement loses neither the new CA nor the lock', async () => {
  await ensure()
  const { caCert, caKey } = await createPki({ hosts: [] })
  write('next-ca.key', caKey)
  write('ca.crt', caCert)
  mkdirSync(join(dir, 'lock'))
  utimesSync(join(dir, 'lock'), 0, 0)
  expect((await ensure()).ca).toBe(caCert)
  expect([read('ca.key'), readdirSync(dir).length]).toEqual([caKey, 4])
})

test('a warning is repeated once a day', () => {
  let now = 0
  const { warn } = createTlsContext({ ...systemClock, now: () => now }, (message) => said.push(`${message} ${now}`))
  for (now of [0, DAY_MS - 1, DAY_MS]) warn('soon')
  expect(said).toEqual(['soon 0', `soon ${DAY_MS}`])
})
