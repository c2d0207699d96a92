/** One caller takes all that it can get of a `kobe up`, and everybody else goes on as usual. */
import { chmodSync, mkdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { configMap, times } from '../../storm/heavy-objects.ts'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { type Lease, pool, type SharedServer, startSharedServer, tokenOf } from '../../support/harness/shared-server.ts'
import { needs } from '../../support/needs.ts'
import { eventually, KUBECTL, kubectl, run } from '../../support/run.ts'

const JSON_TYPE = { 'content-type': 'application/json' }
const WEBSOCKET = {
  connection: 'Upgrade',
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': btoa('sixteen letters!'),
}

describe.runIf(needs('kubectl'))('a greedy caller', { timeout: 300_000 }, () => {
  let server: SharedServer
  let greedy: Lease
  let modest: Lease
  const ask = ({ kubeconfigPath }: Lease, args: string) =>
    kubectl(kubeconfigPath, args.split(' '), { env: server.kobe.env })

  beforeAll(async () => {
    const kobe = createTestKobe()
    mkdirSync(kobe.stateDir)
    chmodSync(kobe.stateDir, 0o755)
    server = await startSharedServer(['--demo', 'nodes'], kobe)
    await server.addUser('greedy')
    await server.addUser('modest')
    greedy = await server.lease('greedy')
    modest = await server.lease('modest')
  }, 180_000)
  afterAll(() => server?.close())

  test('cannot read the log in a state folder that is open to all', () => {
    expect(statSync(join(server.kobe.stateDir, 'operator.log')).mode & 0o777).toBe(0o600)
  })

  test('does not grow the log with refused requests', async () => {
    const before = server.kobe.log().length
    for (let sent = 0; sent < 1000; sent += 1) {
      expect((await server.send('GET', `/connect/x/${'a'.repeat(2000)}`)).status).toBe(401)
      expect((await server.send('POST', '/v1/leases')).status).toBe(401)
    }
    // The requests may span two minutes, each with its own lines.
    expect(server.kobe.log().length - before).toBeLessThan(200_000)
  })

  test('leaves room for the lease requests of others', async () => {
    const headers = { ...JSON_TYPE, 'content-length': '100' }
    const held = times(201, () => server.open('POST', '/v1/leases', { token: 'token-of-greedy', headers }))
    expect((await Promise.race(held.map(({ response }) => response))).statusCode).toBe(429)
    const sent = { token: server.adminToken, headers: JSON_TYPE, body: '{"pool":"shared"}' }
    expect((await server.send('POST', '/v1/leases', sent)).status).toBe(202)
    for (const { request } of held) request.destroy()
  })

  test('leaves room for the tunnels of others', async () => {
    // The members run no containers. This watch has the path of a tunnel, and counts as one.
    const tunnel = (lease: Lease) =>
      server.open('GET', `/connect/${lease.id}/api/v1/watch/namespaces/pods/configmaps/proxy`, {
        token: tokenOf(lease),
        headers: WEBSOCKET,
      }).response
    const held = await Promise.all(times(64, () => tunnel(greedy)))
    expect(held.map(({ statusCode }) => statusCode)).toEqual(Array(64).fill(101))
    const [more, others] = [await tunnel(greedy), await tunnel(modest)]
    expect([more.statusCode, others.statusCode]).toEqual([503, 101])
    for (const { socket } of [...held, others]) socket.destroy()
  })

  test('fills only its own cluster, and can still delete', async () => {
    await ask(greedy, 'create namespace hoard')
    const large = (name: string) => JSON.stringify(configMap(name, { data: { text: 'x'.repeat(1_000_000) } }))
    const path = `/connect/${greedy.id}/api/v1/namespaces/hoard/configmaps`
    for (let index = 0; index < 134; index += 1) {
      const sent = { token: tokenOf(greedy), headers: JSON_TYPE, body: large(`large-${index}`) }
      expect((await server.send('POST', path, sent)).status).toBe(201)
    }
    const args = ['--kubeconfig', greedy.kubeconfigPath, ...'create -n hoard --validate=false -f -'.split(' ')]
    const createAnother = () => run(KUBECTL, args, { env: server.kobe.env, input: large('another') })
    expect((await createAnother()).stderr).toContain('the cluster is full')
    await ask(modest, 'create configmap unaffected')
    await ask(greedy, 'delete configmap -n hoard large-0')
    expect((await createAnother()).code).toBe(0)
    await ask(greedy, 'delete namespace hoard')
  })

  test('gets no more verified leases while 100 receipts are unacknowledged, and loses none', async () => {
    await server.host('apply -f -', pool('proven', 'process'))
    const token = 'token-of-greedy'
    const body = '{"pool":"proven","cleanup_mode":"VerifiedDestroy"}'
    const cycle = async (): Promise<string> => {
      const { id } = JSON.parse((await server.send('POST', '/v1/leases', { token, headers: JSON_TYPE, body })).text)
      await server.send('GET', `/v1/leases/${id}?wait=60s`, { token })
      await server.send('DELETE', `/v1/leases/${id}`, { token })
      expect((await server.send('GET', `/v1/leases/${id}/receipt?wait=60s`, { token })).text).toContain('"verified"')
      return id
    }
    const ids: string[] = []
    while (ids.length < 100) ids.push(...(await Promise.all(times(4, cycle))))

    const refused = await server.as('greedy', 'lease', 'proven', '--verified')
    expect(refused.code).not.toBe(0)
    expect(refused.stderr).toContain('100 unacknowledged receipts')
    expect((await server.as('greedy', 'receipt', ids[0] ?? '', '--ack')).code).toBe(0)
    await cycle()
  })

  test('leaves no admission record behind when its policy is deleted', async () => {
    const owners = () => server.host('get configmaps -o jsonpath={.items[*].metadata.ownerReferences[*].name}')
    expect(await owners()).toContain('greedy')
    await server.host('delete accesspolicy greedy')
    await eventually('the record is gone', 30_000, async () => !(await owners()).includes('greedy'))
    expect(await owners()).toContain('modest')
  })

  test('leaves no operations behind when their cluster is deleted', async () => {
    await server.kobe.cliOk('node', 'rollout', 'demo', '--restart', '--node', 'worker-1')
    expect(await server.host('get nodeoperations -o name')).not.toBe('')
    await server.host('delete managedcluster demo')
    await eventually('they are gone', 30_000, async () => (await server.host('get nodeoperations -o name')) === '')
  })
})
