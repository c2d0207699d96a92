/** A lease holder fills its cluster, and an operator with a heap of 512 MiB captures the diagnostics. */
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { expect, onTestFinished, test } from 'vitest'
import { LEASES } from '../../../src/api/builtin/coordination.ts'
import { createPki, renderKubeconfig, startControlPlane } from '../../../src/embedded-kubernetes/control-plane/index.ts'
import { createFakeKobe } from '../../support/fake-kobe/fake-kobe.ts'
import { NAMESPACE } from '../../support/fake-kobe/figures.ts'
import { sendJson, startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { kubeconfigText } from '../../support/fixtures/kubeconfig.ts'
import { until } from '../../support/run.ts'
import { say } from '../../support/say.ts'
import { openCrd } from '../install/support.ts'

const GROUP = 'shop.example'
/** About 1 MB of JSON. */
const records = Array.from({ length: 20_000 }, (_, id) => ({ id, name: `record-${id}`, state: 'waiting' }))
const ledger = (index: number) => ({
  apiVersion: `${GROUP}/v1`,
  kind: 'Ledger',
  metadata: { name: `ledger-${index}`, namespace: 'default' },
  spec: { records },
})

/** Releases that many leases at once, and returns their bundles. */
async function captureFrom(guestKubeconfig: string, leases: number) {
  await using kobe = await createFakeKobe()
  const operator = await kobe.start({ guestKubeconfig, execArgv: ['--max-old-space-size=512'] })
  await Promise.all([kobe.makePrincipal('ci'), kobe.makePool('ci', { size: leases })])
  await kobe.untilReady('ci', leases)
  const election = async () => (await kobe.client.get(LEASES, { namespace: NAMESPACE, name: 'kobe-operator' })).spec
  const before = await election()
  const bundles = await Promise.all(
    Array.from({ length: leases }, async () => {
      const { body } = await operator.call('POST', '/v1/leases', { profile: 'ci', diagnostics: true })
      const path = `/v1/leases/${body.id}`
      expect((await operator.call('GET', `${path}?wait=60s`)).body.phase).toBe('Bound')
      await operator.call('DELETE', path)
      await until(
        'the bundle is stored',
        async () => (await operator.call('GET', `${path}/diagnostics`)).status === 200,
        60_000,
      )
      return (await operator.call('GET', `${path}/diagnostics/bundle`)).body
    }),
  )
  say(`the operator's longest pause: ${Math.round((await operator.figures()).loopDelayMs.max)} ms`)
  expect(await election()).toMatchObject({ holderIdentity: before?.holderIdentity, acquireTime: before?.acquireTime })
  return bundles
}

test('80 custom objects of 1 MB: the operator stays the leader, and the bundle says what it left out', async () => {
  const pki = await createPki({ hosts: ['127.0.0.1'] })
  const guest = await startControlPlane({
    storage: { type: 'memory' },
    version: 'v1.35.0',
    tls: { cert: pki.servingCert, key: pki.servingKey },
    clientCa: pki.caCert,
    tokens: [{ token: 'admin', user: 'admin', groups: ['system:masters'] }],
    initialObjects: () => [
      { resource: 'customresourcedefinitions.apiextensions.k8s.io', object: openCrd(GROUP, 'Ledger') },
      ...Array.from({ length: 80 }, (_, index) => ({ resource: `ledgers.${GROUP}`, object: ledger(index) })),
    ],
  })
  onTestFinished(() => guest.close())
  const kubeconfig = renderKubeconfig({ name: 'guest', server: guest.url, caCert: pki.caCert, token: 'admin' })
  const [bundle] = await captureFrom(kubeconfig, 1)
  expect(bundle.omitted).toEqual([expect.stringMatching(/^ledgers.shop.example: the bundle has reached \d+ bytes$/)])
  expect(bundle.resources[`ledgers.${GROUP}`].length).toBeGreaterThan(1)
})

test('so it does when six clusters ignore the page size and each stream ten times as much', async () => {
  const item = Buffer.from(`${JSON.stringify(ledger(0))},`)
  const discovery: Record<string, object> = {
    '/apis': { groups: [{ name: GROUP, versions: [{ groupVersion: `${GROUP}/v1` }] }] },
    [`/apis/${GROUP}/v1`]: { resources: [{ name: 'ledgers', verbs: ['list'] }] },
  }
  await using guest = await startScriptedServer(({ path }, response) =>
    path.endsWith('/ledgers')
      ? pipeline(Readable.from(['{"items":[', ...Array(800).fill(item), '{}]}']), response)
      : sendJson(response, 200, discovery[path] ?? {}),
  )
  for (const { omitted } of await captureFrom(kubeconfigText(guest.url), 6))
    expect(omitted).toEqual(['ledgers.shop.example: the response is too large'])
})
