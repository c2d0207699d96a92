/** The HTTP app against signatures of `ssh-keygen`. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { CONFIG_MAPS } from '../../../../src/api/builtin/core.ts'
import type { SshAuth } from '../../../../src/api/v1alpha1/access-policy.ts'
import { ACCESS_POLICIES } from '../../../../src/api/v1alpha1/resources.ts'
import { FakeClock } from '../../../support/fakes/fake-clock.ts'
import { examplePolicy } from '../../../support/fixtures/login-policies.ts'
import { createSshKey, signWith, type TestKey } from '../../../support/fixtures/ssh-keys.ts'
import { createHttpWorld, NAMESPACE } from '../../../support/harness/http-world.ts'
import { needs } from '../../../support/needs.ts'
import { eventually } from '../../../support/run.ts'

const [POOLS, LEASE, BODY] = ['GET /v1/pools', 'POST /v1/leases', '{"pool":"ci"}']

describe.runIf(needs('openssh'))('SSH signatures', () => {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-ssh-'))
  let ada: TestKey
  let eve: TestKey
  beforeAll(async () => {
    ada = await createSshKey(join(dir, 'ada'), 'ada')
    eve = await createSshKey(join(dir, 'eve'), 'eve')
  })
  afterAll(() => rmSync(dir, { recursive: true }))

  async function newWorld(ssh: Partial<SshAuth> = {}) {
    const clock = new FakeClock(Date.now())
    const world = await createHttpWorld({ deps: { clock, limits: { bodyTimeoutMs: 1_000, bodyBytes: 1_000 } } })
    onTestFinished(() => world[Symbol.asyncDispose]())
    const add = async (name: string, fields: Partial<SshAuth>) => {
      const policy = examplePolicy('ssh', { revokedKeys: [], ...fields })
      policy.spec.rules[0]!.maxExtensions = 2
      await world.kube.create(ACCESS_POLICIES, { ...policy, metadata: { ...policy.metadata, name } })
      await world.synced()
    }
    await world.pool('ci')
    await add('keys', { authorizedKeys: [ada.publicKey], ...ssh })
    const send = async (request: string, header: Promise<string> | string, payload?: string | PassThrough) => {
      const [method, url] = request.split(' ') as ['GET', string]
      const length = payload instanceof PassThrough ? { 'content-length': '10' } : {}
      const headers = { authorization: await header, 'content-type': 'application/json', ...length }
      return await world.app.inject({ method, url, headers, ...(payload && { payload }) })
    }
    /** The status, or the audit line's code. */
    const outcome = async (...args: Parameters<typeof send>) => {
      const { statusCode } = await send(...args)
      return statusCode === 401 ? world.logs.findLast(({ fields }) => fields['refusal'])?.fields['refusal'] : statusCode
    }
    /** Its timestamp follows the test's clock. */
    const sign: typeof signWith = (key, request, { ageSeconds = 0, ...rest } = {}) =>
      signWith(key, request, { ...rest, ageSeconds: ageSeconds + Math.round((Date.now() - clock.now()) / 1000) })
    return { world, clock, add, send, outcome, sign }
  }

  test('a signature holds for one key, time, audience, method, path and query', async () => {
    const { outcome, sign, world } = await newWorld()
    expect(await outcome(POOLS, 'SSH-Signature fingerprint="x"')).toBe('signature_malformed')
    expect(await outcome(POOLS, sign(eve, POOLS))).toBe('signature_key_unknown')
    expect(await outcome(POOLS, sign({ ...eve, fingerprint: ada.fingerprint }, POOLS))).toBe('signature_wrong')
    for (const ageSeconds of [40, -15])
      expect(await outcome(POOLS, sign(ada, POOLS, { ageSeconds }))).toBe('signature_stale')
    expect(await outcome(POOLS, sign(ada, POOLS, { audience: 'git' }))).toBe('signature_wrong')
    for (const other of ['GET /v1/leases', 'GET /v1/leases/a?wait=1s', 'DELETE /v1/leases/a'])
      expect(await outcome(other, sign(ada, 'GET /v1/leases/a'))).toBe('signature_wrong')
    expect((await world.kube.list(CONFIG_MAPS, {})).items).toEqual([])
    expect(await outcome('GET //v1/pools', sign(ada, POOLS, { ageSeconds: 20 }))).toBe(200)
  })

  test("only the published client's requests may leave their body unsigned, unless the policy forbids it", async () => {
    const { outcome, sign } = await newWorld()
    expect(await outcome(LEASE, sign(ada, LEASE), BODY)).toBe(202)
    expect(await outcome('POST /v1/clusters', sign(ada, 'POST /v1/clusters'), '{}')).toBe('signature_body_unsigned')
    const strict = await newWorld({ requireSignedBody: true })
    expect(await strict.outcome(LEASE, strict.sign(ada, LEASE), BODY)).toBe('signature_body_unsigned')
    expect(await strict.outcome(LEASE, strict.sign(ada, LEASE, { body: BODY }))).toBe('signature_wrong')
  })

  test('a signed body has the same limits as any other', async () => {
    const { outcome, sign } = await newWorld()
    const body = JSON.stringify({ pool: 'x'.repeat(1_000) })
    expect(await outcome(LEASE, sign(ada, LEASE, { body }), body)).toBe(413)
    expect(await outcome(LEASE, sign(ada, LEASE, { body }), new PassThrough())).toBe(408)
  })

  test('a wait outlasts its signature, but not a revocation by any policy', async () => {
    const { outcome, sign, send, clock, add } = await newWorld()
    const wait = `GET /v1/leases/${(await send(LEASE, sign(ada, LEASE, { body: BODY }), BODY)).json().id}?wait=50s`
    const waitWhile = async (meanwhile?: () => Promise<void>) => {
      const timers = clock.pending
      const answer = outcome(wait, sign(ada, wait))
      await eventually('it waits', 30_000, async () => clock.pending > timers)
      await meanwhile?.()
      await clock.advance(50_000)
      return await answer
    }
    expect(await waitWhile()).toBe(200)
    expect(await waitWhile(() => add('other', { revokedKeys: [ada.fingerprint] }))).toBe('signature_key_revoked')
  })

  test('a full record of nonces refuses for a minute at most, and belongs to the policy', async () => {
    const { outcome, sign, clock, world } = await newWorld()
    await outcome(POOLS, sign(ada, POOLS))
    const [record] = (await world.kube.list(CONFIG_MAPS, { namespace: NAMESPACE })).items
    expect(record!.metadata.ownerReferences).toMatchObject([{ kind: 'AccessPolicy', name: 'keys' }])
    const now = String(Math.floor(clock.now() / 1000))
    await world.kube.replace(CONFIG_MAPS, {
      ...record!,
      data: Object.fromEntries(Array.from({ length: 4096 }, (_, at) => [at, now])),
    })
    expect(await outcome(POOLS, sign(ada, POOLS))).toBe(429)
    await clock.advance(60_000)
    expect(await outcome(POOLS, sign(ada, POOLS))).toBe(200)
  })

  test('a key is revoked by its base64 part alone, or by a line of ssh-keygen -l', async () => {
    const revokedKeys = [ada.publicKey.split(' ')[1]!, `256 ${eve.fingerprint} eve (ED25519)`]
    const { outcome, sign } = await newWorld({ authorizedKeys: [ada.publicKey, eve.publicKey], revokedKeys })
    for (const key of [ada, eve]) expect(await outcome(POOLS, sign(key, POOLS))).toBe('signature_key_revoked')
  })

  test('a line with options admits nobody and is reported, but it revokes', async () => {
    const lines = {
      authorizedKeys: [`from="10.0.0.1" ${ada.publicKey}`, eve.publicKey],
      revokedKeys: [`restrict ${eve.publicKey}`, 'eve'],
    }
    const { outcome, sign, world } = await newWorld(lines)
    expect(await outcome(POOLS, sign(ada, POOLS))).toBe('signature_key_unknown')
    expect(await outcome(POOLS, sign(eve, POOLS))).toBe('signature_key_revoked')
    expect(JSON.stringify((await world.call('GET', '/v1/status')).body.notes)).toMatch(
      /authorizedKeys\[0\].*revokedKeys\[1\]/,
    )
  })
})
