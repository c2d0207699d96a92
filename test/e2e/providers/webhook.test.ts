/** Provider webhook against the reference server, and against servers that misbehave. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, describe, expect, test } from 'vitest'
import { SECRETS } from '../../../src/api/builtin/core.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { signatureHeaders } from '../../../src/net/webhook-signature.ts'
import type { ClusterTarget } from '../../../src/providers/provider.ts'
import { createWebhookProvider } from '../../../src/providers/webhook/webhook-provider.ts'
import { providerContract } from '../../contract/provider-contract.ts'
import { createFakeCluster } from '../../support/fakes/fake-cluster.ts'
import { createMemoryKube } from '../../support/fakes/memory-kube.ts'
import { type ScriptedAnswer, sendJson, startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { createTestCertificates } from '../../support/fixtures/certificates.ts'
import { newWebhookSecret, startReferenceServer } from '../../support/harness/webhook/reference-server.ts'

const root = mkdtempSync(join(tmpdir(), 'kobe-webhook-'))
const client = createMemoryKube()
const open = () => createWebhookProvider({ client, clock: systemClock })
const provider = open()
const servers: AsyncDisposable[] = []
afterEach(() => Promise.all(servers.splice(0).map((server) => server[Symbol.asyncDispose]())))
afterAll(() => rmSync(root, { recursive: true }))

async function storeSecret(text: string) {
  const name = crypto.randomUUID()
  await client.create(SECRETS, { metadata: { name, namespace: 'n' }, data: { key: btoa(text) } })
  return { name, key: 'key' }
}

async function target(url: string, secret: string, settings: object = {}): Promise<ClusterTarget> {
  const webhook = {
    url,
    secretRef: await storeSecret(secret),
    allowTerminate: true,
    allowUpgrade: true,
    etcdMembership: true,
    controlPlaneHealth: 'Webhook',
    ...settings,
  }
  return { namespace: 'n', name: 'lab', uid: url, config: { type: 'webhook', webhook } }
}

/** The UID of the cluster is the folder of its machines. */
async function reference(args: string[] = []) {
  const dir = mkdtempSync(join(root, 'machines-'))
  const server = await startReferenceServer({
    dir,
    cluster: 'lab',
    driver: 'file-driver.sh',
    env: { MACHINES: dir },
    args,
  })
  servers.push(server)
  return { ...server, cluster: { ...(await target(server.url, server.secret)), uid: dir } }
}

async function scripted(answer: ScriptedAnswer, settings?: object) {
  const server = await startScriptedServer(answer)
  servers.push(server)
  return { server, cluster: await target(`${server.url}/hook?token=hidden`, newWebhookSecret(), settings) }
}

const toggle = async ({ uid }: ClusterTarget, file: string, isOn: boolean) =>
  isOn ? writeFileSync(join(uid, file), '') : rmSync(join(uid, file))

providerContract('webhook', async () => ({
  open,
  cluster: async () => (await reference()).cluster,
  full: (cluster, offering, isFull) => toggle(cluster, `full-${offering}`, isFull),
  throttle: (cluster, isThrottled) => toggle(cluster, 'throttled', isThrottled),
  close: async () => undefined,
}))

test('the signature is the one that the library standardwebhooks 1.4.2 computes', () => {
  const headers = signatureHeaders([btoa('k'.repeat(32))], 'msg-1', 1_800_000_000_000, '{"version":1,"action":"list"}')
  expect(headers['webhook-signature']).toBe('v1,JXroErnM1IRMYAnZsX9pUpcAnBY++KYnAo9JM2G88Xc=')
})

describe('the reference server', () => {
  test('accepts a request once, unchanged, in time, with its secret and for its cluster', async () => {
    const { url, secret, cluster } = await reference()
    const body = JSON.stringify({ version: 1, action: 'list', cluster: { name: 'lab' } })
    const send = async (id: string, at: number, sent = body) =>
      (await fetch(url, { method: 'POST', body: sent, headers: signatureHeaders([secret.slice(6)], id, at, body) }))
        .status
    expect(await send('a', Date.now())).toBe(200)
    expect(await send('a', Date.now())).toBe(401)
    expect(await send('b', Date.now() - 400_000)).toBe(401)
    expect(await send('c', Date.now(), `${body} `)).toBe(401)
    expect((await fetch(url, { method: 'POST', body })).status).toBe(401)
    await expect(provider.listMachines(await target(url, newWebhookSecret()))).rejects.toThrow('the same secret')
    await expect(provider.listMachines({ ...cluster, name: 'prod' })).rejects.toThrow('is for cluster lab, not prod')
    expect(await provider.listMachines(await target(url, `${newWebhookSecret()}\n${secret}`))).toEqual([])
  })

  test('runs slow work once, in the background, and reports its failure later', async () => {
    const { cluster } = await reference()
    const settings = { offering: '$(echo small)', rootDiskSizeGB: 20, affinityGroups: [] }
    await provider.createMachines(cluster, [{ name: 'w1', type: 'worker', group: 'g', zone: 'z', settings }])
    const machines = () => expect.poll(() => provider.listMachines(cluster), { timeout: 20_000 })
    await machines().toMatchObject([{ state: 'Running' }])
    await provider.stop(cluster, 'w1')
    await machines().toMatchObject([{ state: 'Stopped' }])
    await toggle(cluster, 'hold', true)
    await toggle(cluster, `full-${settings.offering}`, true)
    const started = await Promise.all([provider.start(cluster, 'w1'), provider.start(cluster, 'w1')])
    expect(started).toMatchObject([{ state: 'Starting' }, { state: 'Starting' }])
    await expect(provider.terminate(cluster, 'w1')).rejects.toMatchObject({ code: 'Conflict' })
    await toggle(cluster, 'hold', false)
    const failure = { code: 'InsufficientCapacity', message: 'no host has room for $(echo small)' }
    await machines().toMatchObject([{ state: 'Stopped', failure }])
    expect(readFileSync(join(cluster.uid, 'calls'), 'utf8')).toBe('create w1\nstop w1\nstart w1\n')
  })

  test('reports a failed cluster upgrade once, and does not repeat one that worked', async () => {
    const { cluster } = await reference()
    const settings = { offering: 'small', rootDiskSizeGB: 20, affinityGroups: [] }
    await provider.createMachines(cluster, [{ name: 'c1', type: 'control', group: 'g', zone: 'z', settings }])
    const step = () => provider.clusterUpgradeStep(cluster, 'c1', 'v1.37.0').catch((error: unknown) => error)
    await toggle(cluster, 'broken', true)
    await expect.poll(step, { timeout: 20_000 }).toMatchObject({ code: 'Refused' })
    await toggle(cluster, 'broken', false)
    await expect.poll(step, { timeout: 20_000 }).toEqual({ done: true })
    expect(await step()).toEqual({ done: true })
    expect(readFileSync(join(cluster.uid, 'calls'), 'utf8').match(/upgradeCluster/g)).toHaveLength(2)
  })

  test('serves https, which is trusted only with its CA', async () => {
    const { ca, server } = await createTestCertificates()
    const pem = join(root, 'server.pem')
    writeFileSync(pem, `${server.cert}\n${server.key}`)
    const { url, secret, cluster } = await reference(['--tls-cert', pem, '--tls-key', pem])
    await expect(provider.listMachines(cluster)).rejects.toThrow('UNABLE_TO_VERIFY')
    expect(await provider.listMachines(await target(url, secret, { caSecretRef: await storeSecret(ca) }))).toEqual([])
  })
})

describe('other servers', () => {
  const vm = { id: '101', name: 'w1', state: 'Running' }
  const json =
    (status: number, body: unknown, headers?: object): ScriptedAnswer =>
    (_, response) =>
      sendJson(response, status, body, headers)

  test.each<[string, string, ScriptedAnswer]>([
    ['no answer within 1s', 'Transient', () => undefined],
    ['no answer (ECONNRESET)', 'Transient', (request) => request.cut()],
    ['is not JSON', 'Transient', (_, response) => response.end('<html>')],
    ['larger than 16 MiB', 'Transient', (_, response) => response.end(Buffer.alloc(17 * 2 ** 20))],
    ["required property 'machines'", 'Transient', json(200, {})],
    [
      '/machines/0/state must be one of Creating, Running',
      'Transient',
      json(200, { machines: [{ ...vm, state: 'on' }] }),
    ],
    ['two machines have the id 101', 'Transient', json(200, { machines: [vm, { ...vm, name: 'w2' }] })],
    ['two machines have the node w1', 'Transient', json(200, { machines: [vm, { ...vm, id: '102' }] })],
    ['HTTP 307', 'Refused', json(307, {}, { location: '/elsewhere' })],
    ['HTTP 502: a b', 'Transient', json(502, { message: 'a\n\u001bb' })],
    ['HTTP 429', 'Throttled', json(429, {})],
  ])('%s: %s', async (words, code, answer) => {
    const { cluster, server } = await scripted(answer, { timeout: words.includes('1s') ? '1s' : '30s' })
    const error = await provider.listMachines(cluster).catch((thrown) => thrown)
    expect(error).toMatchObject({ code, message: expect.stringContaining(words) })
    expect(error.message).not.toContain('hidden')
    expect(server.requests.length).toBeLessThan(2)
  })

  test('a bare 404 does not mean that a machine is gone', async () => {
    const { cluster } = await scripted(json(404, {}))
    await expect(provider.terminate(cluster, '101')).rejects.toMatchObject({ code: 'Transient' })
  })

  test('nothing is sent without a proper secret, and no terminate without allowTerminate', async () => {
    const { cluster, server } = await scripted(json(200, {}), { allowTerminate: false })
    await expect(provider.terminate(cluster, '101')).rejects.toThrow('allowTerminate')
    await expect(provider.listMachines(await target(server.url, 'password'))).rejects.toThrow('must hold whsec_')
    await expect(provider.listMachines({ ...cluster, namespace: 'other' })).rejects.toThrow('there is no Secret other/')
    expect(server.requests).toEqual([])
  })

  test('a setting that machines do not report is refused', async () => {
    const { cluster } = await scripted(json(200, { machines: [{ ...vm, zone: null }], problems: [] }))
    expect(await provider.validateSettings(cluster, 'worker', { offering: 'large' })).toMatchObject([
      { field: 'offering' },
    ])
  })

  test('a control node that is listed as a worker keeps its quorum checks', async () => {
    const fake = createFakeCluster()
    fake.addNode('w1', 'control')
    const made = await scripted(json(200, { machines: [{ ...vm, type: 'worker' }] }), {
      controlPlaneHealth: 'StaticPods',
      etcdMembership: false,
    })
    const cluster = { ...made.cluster, api: fake.api }
    expect(await provider.listMachines(cluster)).toMatchObject([{ type: 'control' }])
    expect(await provider.etcdHealth(cluster)).toMatchObject({ members: [{ machineId: '101', healthy: true }] })
    expect(await provider.serves(cluster, '101')).toBe(true)
    expect(made.server.requests).toHaveLength(1)
  })
})
