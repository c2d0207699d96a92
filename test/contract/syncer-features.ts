/** Ingresses and the metrics API of a guest, under either control plane. The tests of each run in order. */
import { once } from 'node:events'
import { get } from 'node:https'
import { describe, expect, test } from 'vitest'
import { EVENTS, NAMESPACES, SERVICES } from '../../src/api/builtin/core.ts'
import { API_SERVICES, CUSTOM_RESOURCE_DEFINITIONS } from '../../src/api/builtin/extensions.ts'
import { INGRESS_CLASSES, INGRESSES } from '../../src/api/builtin/networking.ts'
import { NODES } from '../../src/api/builtin/node.ts'
import { PODS } from '../../src/api/builtin/pod.ts'
import { hostLabels } from '../../src/core/sync/labels.ts'
import { hostName } from '../../src/core/sync/names.ts'
import { METRICS_SERVICE } from '../../src/core/sync/server-settings.ts'
import { getIfPresent } from '../../src/kube/get-if-present.ts'
import type { SyncerFeatures } from '../support/harness/syncer-features.ts'
import { HOST_NAMESPACE, hostCopyRef, PORTS, SOON } from '../support/harness/syncer-network.ts'
import { eventually, kubectl } from '../support/run.ts'

type World = () => SyncerFeatures

export function featuresContract(world: World): void {
  describe('an Ingress', () => ingressTests(world))
  describe('the metrics API', () => metricsTests(world))
}

function ingressTests(world: World): void {
  const [ref, web] = [
    { namespace: 'default', name: 'shop' },
    { namespace: 'default', name: 'web' },
  ]
  const rules = (host: string) => {
    const backend = { service: { name: 'web', port: { name: 'http' } } }
    return [{ host, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }]
  }
  const change = (body: object) => world().guest.patch(INGRESSES, ref, { type: 'merge', body })
  const hostCopy = () => getIfPresent(world().host, INGRESSES, hostCopyRef('shop'))
  const backends = async () => (await world().host.list(SERVICES, { namespace: HOST_NAMESPACE })).items
  const address = async () => (await world().guest.get(INGRESSES, ref)).status?.loadBalancer?.ingress
  const events = async () => JSON.stringify((await world().guest.list(EVENTS, { namespace: 'default' })).items)

  test("leads to the pods of its Service on the host, also of a headless one, and gets the controller's address", async () => {
    const { guest, host, name } = world()
    await guest.create(INGRESSES, { metadata: ref, spec: { ingressClassName: 'nginx', rules: rules(name) } })
    await guest.create(SERVICES, { metadata: web, spec: { clusterIP: 'None', selector: { app: 'web' }, ports: PORTS } })
    const selector = hostLabels('default', { app: 'web' })
    await expect.poll(backends, SOON).toMatchObject([{ spec: { selector, ports: PORTS } }])
    const paths = [{ backend: { service: { name: (await backends())[0]?.metadata.name, port: { name: 'http' } } } }]
    const spec = { ingressClassName: 'public', rules: [{ host: name, http: { paths } }], tls: [{ hosts: [name] }] }
    await expect.poll(hostCopy, SOON).toMatchObject({ spec })
    const body = { status: { loadBalancer: { ingress: [{ ip: '192.0.2.9' }] } } }
    await host.patch(INGRESSES, hostCopyRef('shop'), { type: 'merge', body }, { subresource: 'status' })
    await expect.poll(address, SOON).toEqual([{ ip: '192.0.2.9' }])
    expect(await events()).not.toContain('NotCopied')
    expect(JSON.stringify(await guest.get(INGRESS_CLASSES, { name: 'kobe' }))).toContain(name)
  })

  test('is told when a later one claims its route', async () => {
    const { guest, name } = world()
    const later = { namespace: 'kube-public', name: 'later' }
    await guest.create(INGRESSES, { metadata: later, spec: { rules: rules(name) } })
    await expect.poll(events, SOON).toContain(`The Ingress kube-public/later also claims ${name}/.`)
    await guest.delete(INGRESSES, later)
  })

  test("shows the Events of the host's controller", async () => {
    const involvedObject = { ...hostCopyRef('shop'), kind: 'Ingress', uid: (await hostCopy())?.metadata.uid ?? '' }
    const metadata = { namespace: HOST_NAMESPACE, name: 'scheduled' }
    await world().host.create(EVENTS, {
      metadata,
      involvedObject,
      type: 'Normal',
      reason: 'Sync',
      message: 'is loaded',
    })
    await expect.poll(events, SOON).toContain('is loaded')
  })

  test('loses its host copy and its address while it names another host', async () => {
    await change({ spec: { rules: rules('other.example.test') } })
    await expect.poll(events, SOON).toContain('It may not serve other.example.test')
    expect([await hostCopy(), await backends(), await address()]).toEqual([undefined, [], undefined])
    await change({ spec: { rules: rules(`api-${world().name}`) } })
    await expect.poll(hostCopy, SOON).toBeDefined()
  })

  test('is no longer served when its Service stops selecting pods', async () => {
    const select = (selector: object | null) =>
      world().guest.patch(SERVICES, web, { type: 'merge', body: { spec: { selector } } })
    await select(null)
    await expect.poll(hostCopy, SOON).toBeUndefined()
    await select({ app: 'web' })
    await expect.poll(hostCopy, SOON).toBeDefined()
  })

  test('leaves nothing on the host when it is deleted', async () => {
    await world().guest.delete(INGRESSES, ref)
    await expect.poll(async () => [await hostCopy(), await backends()], SOON).toEqual([undefined, []])
  })
}

const API = '/apis/metrics.k8s.io/v1beta1'

/** A custom resource stands in for the host's metrics-server. The release tests have the real one. */
async function measure({ host }: SyncerFeatures, pods: readonly string[]): Promise<void> {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const annotations = { 'api-approved.kubernetes.io': 'unapproved, for a test' }
  const kinds = [
    ['pods', 'PodMetrics', 'Namespaced'],
    ['nodes', 'NodeMetrics', 'Cluster'],
  ] as const
  for (const [plural, kind, scope] of kinds) {
    const names = { plural, kind, singular: kind.toLowerCase(), listKind: `${kind}List` }
    const versions = [{ name: 'v1beta1', served: true, storage: true, schema }]
    const metadata = { name: `${plural}.metrics.k8s.io`, annotations }
    await host.create(CUSTOM_RESOURCE_DEFINITIONS, {
      metadata,
      spec: { group: 'metrics.k8s.io', scope, names, versions },
    })
  }
  const usage = { cpu: '7m', memory: '9Mi' }
  const common = { apiVersion: 'metrics.k8s.io/v1beta1', timestamp: '2026-01-01T00:00:00Z', window: '15s' }
  const containers = ['main', 'added-by-host'].map((name) => ({ name, usage }))
  for (const name of pods) {
    const body = { ...common, kind: 'PodMetrics', metadata: { name }, containers }
    await eventually('it is stored', 30_000, () => host.raw('POST', `${API}/namespaces/${HOST_NAMESPACE}/pods`, body))
  }
  for (const name of [...(await host.list(NODES)).items.map(({ metadata }) => metadata.name), 'hidden'])
    await host.raw('POST', `${API}/nodes`, { ...common, kind: 'NodeMetrics', metadata: { name }, usage })
}

function metricsTests(world: World): void {
  const top = (line: string) => kubectl(world().kubeconfigPath, `top ${line} --no-headers`.split(' '))
  const rows = async (line: string) => (await top(line)).trim().replaceAll(/ +/g, ' ').split(/ ?\n/)
  const read = (path: string) => world().guest.raw('GET', `${API}${path}`)

  test('says that the host has none, and does not hold up the deletion of a namespace', async () => {
    const { guest } = world()
    await expect.poll(() => top('pods').catch(String), SOON).toContain('the host cluster has no metrics API')
    await guest.create(NAMESPACES, { metadata: { name: 'brief' } })
    await guest.delete(NAMESPACES, { name: 'brief' })
    await expect.poll(() => getIfPresent(guest, NAMESPACES, { name: 'brief' }), SOON).toBeUndefined()
  })

  test("shows kubectl the guest's own pods, containers and nodes, and applies selectors", async () => {
    const { guest, host } = world()
    await guest.create(NAMESPACES, { metadata: { name: 'other' } })
    const pods = [
      ['default', 'web'],
      ['default', 'db'],
      ['other', 'web'],
    ] as const
    for (const [namespace, name] of pods) {
      const spec = { automountServiceAccountToken: false, containers: [{ name: 'main', image: 'app' }] }
      const pod = { metadata: { namespace, name, labels: { app: name } }, spec }
      await eventually('the namespace takes pods', 30_000, () => guest.create(PODS, pod))
    }
    await measure(world(), [...pods.map(([namespace, name]) => hostName(namespace, name)), 'of-the-host'])
    await expect
      .poll(() => rows('pods -A'), SOON)
      .toEqual(['default db 7m 9Mi', 'default web 7m 9Mi', 'other web 7m 9Mi'])
    expect(await rows('pods -A -l app=web')).toEqual(['default web 7m 9Mi', 'other web 7m 9Mi'])
    expect(await rows('pod web -n other --containers')).toEqual(['web main 7m 9Mi'])
    const [node] = (await host.list(NODES)).items
    expect(await rows('nodes')).toEqual([expect.stringMatching(`^${node?.metadata.name} 7m`)])
    expect(await read('/nodes')).toMatchObject({ items: [{ metadata: { name: node?.metadata.name } }] })
    expect(await read('/namespaces/other/pods')).toMatchObject({ items: [{ metadata: { labels: { app: 'web' } } }] })
  })

  test.each([
    ['/namespaces/other/pods/db', 404],
    [`/namespaces/${HOST_NAMESPACE}/pods/of-the-host`, 404],
    ['/nodes/hidden', 404],
    ['/pods/web', 404],
    ['/pods?labelSelector=a%20b', 400],
    ['/pods?watch=true', 405],
  ])('refuses %s with %i', async (path, status) => {
    await expect(read(path)).rejects.toMatchObject({ details: { status } })
  })

  test("takes no certificate but that of the guest's API server", async () => {
    const { keys, port } = world()
    const tls = { ca: keys['server-ca.crt'], cert: keys['admin.crt'], key: keys['admin.key'] }
    const sent = get({ host: '127.0.0.1', port, path: `${API}/pods`, agent: false, ...tls })
    await expect(once(sent, 'response')).rejects.toMatchObject({ code: 'ECONNRESET' })
  })

  test("comes back after the guest's administrator has deleted it", async () => {
    await world().guest.delete(SERVICES, METRICS_SERVICE)
    await world().guest.delete(API_SERVICES, { name: 'v1beta1.metrics.k8s.io' })
    await expect.poll(() => read('/namespaces/other/pods'), SOON).toMatchObject({ items: [{}] })
  })
}
