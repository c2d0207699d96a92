/** Pools of Cluster API clusters, with the real manager and the stand-in provider. */
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import { CLUSTER_LEASES } from '../../../src/api/v1alpha1/resources.ts'
import { issueClientCertificate, renderKubeconfig } from '../../../src/pki/index.ts'
import { CAPI } from '../../support/harness/capi/management-cluster.ts'
import { namespace, type PoolWorld, startPoolWorld, TEST_MS } from '../../support/harness/capi/pool-world.ts'
import {
  FROM_REFERENCES,
  IMAGE_LABEL,
  INFRASTRUCTURE_ONLY,
  standInClass,
} from '../../support/harness/capi/stand-in-kinds.ts'
import { needs } from '../../support/needs.ts'
import { ROOT } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const NETWORK_PLUGIN = {
  name: 'network',
  manifest: '{apiVersion: v1, kind: ConfigMap, metadata: {name: network, namespace: kube-system}}',
}
const fromClass = (variables: Record<string, string> = {}, name = 'quick-start') => ({
  topology: {
    class: name,
    classNamespace: 'default',
    workers: [{ name: 'w', class: 'default-worker', replicas: 1 }],
    variables,
  },
})

describe.runIf(needs('cluster-api', 'controller-manager', 'kubectl'))('capi pools', { timeout: TEST_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let world: PoolWorld
  beforeAll(async () => {
    world = await startPoolWorld(cleanup, [])
    await world.host.apply(...standInClass({ namespace: 'default', name: 'quick-start' }))
  }, TEST_MS)
  afterAll(() => cleanup.disposeAsync(), TEST_MS)

  const patch = (object: string, body: object) =>
    world.onHost('patch', object, '--type=merge', '-p', JSON.stringify(body))
  const grantRights = async () => {
    await world.host.kubectl('apply', '-f', join(ROOT, 'deploy/rbac/cluster-api.yaml'))
  }
  const objectsOf = (pool: string) => world.objects(`pool-${pool}-`)
  /** The pool stores its template whether or not a member can be created from it. */
  const objectsOfMembers = async (pool: string) =>
    (await objectsOf(pool)).filter((name) => !name.startsWith(`secret/pool-${pool}-template-`))
  async function expectGone(pool: string, member: string): Promise<void> {
    await world.until(`${member} is gone`, () => !world.members(pool).includes(member))
    await world.until('its API server has stopped', () => world.host.standIn.guest(`${member}-capi`) === undefined)
    // Cluster API leaves its copies of templates to the garbage collector.
    await world.until(`nothing of ${member} is left`, async () => (await world.objects(`${member}-`)).length === 0)
  }
  async function remove(pool: string): Promise<void> {
    await world.onHost('delete', 'clusterpool', pool, '--wait=false')
    await world.until(`${pool} is empty`, () => world.members(pool).length === 0)
    await world.until(`nothing of ${pool} is left`, async () => (await objectsOf(pool)).length === 0)
  }

  test('without its rights the operator says which to add, and goes on when it has them', async () => {
    await world.applyPool('rights', FROM_REFERENCES)
    await world.shows('rights', 'HostRefused', 'deploy/rbac/cluster-api.yaml')
    await grantRights()
    await world.ready('rights')
    await remove('rights')
  })

  describe.concurrent('side by side', () => {
    beforeAll(grantRights)

    test('a pool from a ClusterClass installs its network plugin before it awaits nodes; a changed variable spares the lease', async () => {
      const apply = (image: string) =>
        world.applyPool('class', fromClass({ image, networkPlugin: 'network' }), { size: 2, addons: [NETWORK_PLUGIN] })
      const imageOf = ({ kubectl }: Awaited<ReturnType<PoolWorld['lease']>>) =>
        kubectl('get', 'nodes', `-o=jsonpath={.items[*].metadata.labels.${IMAGE_LABEL.replaceAll('.', '\\.')}}`)
      await apply('one')
      await world.ready('class', 2)
      const held = await world.lease('class')
      await held.kubectl('create', 'deployment', 'web', '--image=nginx')
      await held.kubectl('rollout', 'status', 'deployment/web')
      const outdated = await world.ready('class', 2)

      await apply('two')
      for (const member of outdated) await expectGone('class', member)
      const fresh = await world.lease('class')
      expect([await imageOf(held), await imageOf(fresh)]).toEqual(['one', 'two'])
      expect(await held.kubectl('get', 'deployment/web', '-o=jsonpath={.status.readyReplicas}')).toBe('1')

      for (const { id } of [held, fresh]) await world.kobe.cliOk('release', id)
      await expectGone('class', held.cluster_name)
      await remove('class')
    })

    test('a pool from references is leased, follows a renewed kubeconfig, refuses one with exec, and leaves nothing', async () => {
      await world.applyPool('refs', FROM_REFERENCES, { size: 2, addons: [NETWORK_PLUGIN] })
      await world.ready('refs', 2)
      const lease = await world.lease('refs')
      expect(await lease.kubectl('-n', 'kube-system', 'get', 'configmap/network', '-o=name')).toContain('network')

      const { pki, port, name } = world.host.standIn.guest(`${lease.cluster_name}-capi`)!
      const renewed = await issueClientCertificate({ ...pki, user: 'renewed', groups: ['system:masters'] })
      const credentials = { caCert: pki.caCert, clientCert: renewed.cert, clientKey: renewed.key }
      const value = renderKubeconfig({ server: `https://127.0.0.1:${port}`, name, ...credentials })
      const whoAmI = () => lease.kubectl('auth', 'whoami', '-o=jsonpath={.status.userInfo.username}')
      await patch(`secret/${name}-kubeconfig`, { stringData: { value } })
      await world.until('the lease uses the new credential', async () => (await whoAmI()) === 'renewed')

      const withExec = value.replace('  user:\n', '  user:\n    exec: {command: "true"}\n')
      await patch(`secret/${name}-kubeconfig`, { stringData: { value: withExec } })
      await world.shows('refs', 'KubeconfigUnusable', 'users[].user.exec is refused')
      expect(
        atob(await world.onHost('get', `secret/${lease.cluster_name}-kubeconfig`, '-o=jsonpath={.data.kubeconfig}')),
      ).toBe(value)

      await world.kobe.cliOk('release', lease.id)
      await expectGone('refs', lease.cluster_name)
      await remove('refs')
    })

    test('one object is both infrastructure and control plane; deleting its Cluster ends the lease', async () => {
      const { infrastructureApiVersion: controlPlaneApiVersion, infrastructureKind: controlPlaneKind } = FROM_REFERENCES
      await world.applyPool('one', { ...INFRASTRUCTURE_ONLY, controlPlaneApiVersion, controlPlaneKind })
      const lease = await world.lease('one')
      await world.onHost('delete', 'cluster', `${lease.cluster_name}-capi`, '--wait=false')
      await expectGone('one', lease.cluster_name)
      const { status } = await world.host.client.get(CLUSTER_LEASES, { namespace, name: lease.id })
      expect(JSON.stringify(status)).toContain('was deleted from the host')
      await remove('one')
    })

    test('a Cluster that has lost its label ends the lease, is named, and is left alone', async () => {
      await world.applyPool('foreign', FROM_REFERENCES)
      const lease = await world.lease('foreign')
      const cluster = `cluster/${lease.cluster_name}-capi`
      await world.onHost('label', cluster, `${Label.instanceUid}-`)
      await world.until('the member is gone', () => !world.members('foreign').includes(lease.cluster_name))
      const { status } = await world.host.client.get(CLUSTER_LEASES, { namespace, name: lease.id })
      expect(JSON.stringify(status)).toContain('Kobe will not delete it')
      expect(await world.onHost('get', cluster, '-o=jsonpath={.metadata.deletionTimestamp}')).toBe('')
      expect(world.host.standIn.guest(`${lease.cluster_name}-capi`)).toBeDefined()
      await world.onHost('delete', cluster, '--wait=false')
      await remove('foreign')
    })

    test('a missing class shows its cause and creates nothing, until the class exists', async () => {
      await world.applyPool('late', fromClass({}, 'late'))
      await world.shows('late', 'ClassOrKindMissing', 'ClusterClass default/late does not exist')
      expect(await objectsOfMembers('late')).toEqual([])
      await world.host.apply(...standInClass({ namespace: 'default', name: 'late' }))
      await world.ready('late')
      await remove('late')
    })

    test.each([
      ['kind', { ...FROM_REFERENCES, controlPlaneKind: 'Nothing' }, 'ClassOrKindMissing', 'no kind Nothing'],
      [
        'network',
        { ...FROM_REFERENCES, clusterNetwork: { pod: {}, apiServerPort: 443 } },
        'HostRefused',
        'spec.clusterNetwork.pod',
      ],
      ['variable', fromClass({ misspelt: 'x' }), 'HostRefused', 'misspelt'],
    ])('an unknown %s shows its cause and creates nothing', async (pool, capi, reason, text) => {
      await world.applyPool(pool, capi)
      await world.shows(pool, reason, text)
      expect(await objectsOfMembers(pool)).toEqual([])
      await remove(pool)
    })

    test('infrastructure alone says that nothing creates a kubeconfig', async () => {
      await world.applyPool('bare', { ...INFRASTRUCTURE_ONLY, infrastructurePlural: 'standinclusters' })
      await world.shows('bare', 'KubeconfigUnusable', 'Set spec.backend.capi.controlPlaneKind')
      await remove('bare')
    })

    test('the message of a provider reaches the pool and `kobe explain`', async () => {
      world.host.standIn.hold('pool-quota-', 'the quota of networks is exceeded')
      await world.applyPool('quota', FROM_REFERENCES)
      await world.shows('quota', 'ClusterNotReady', 'the quota of networks is exceeded')
      expect(await world.kobe.cliOk('explain', 'pool', 'quota', '-o', 'wide')).toContain(
        'the quota of networks is exceeded',
      )
      await remove('quota')
    })

    test('a paused Cluster is named while it is created and while it is deleted', async () => {
      world.host.standIn.hold('pool-paused-')
      await world.applyPool('paused', FROM_REFERENCES)
      const cluster = await world.until('its Cluster has a finalizer', async () => {
        const { items } = await world.host.client.list(CAPI.clusters)
        return items.find(({ metadata }) => metadata.name.startsWith('pool-paused-') && metadata.finalizers)?.metadata
          .name
      })
      await patch(`cluster/${cluster}`, { spec: { paused: true } })
      await world.shows('paused', 'ClusterPaused', `Cluster ${cluster} is paused`)
      await world.onHost('delete', 'clusterpool', 'paused', '--wait=false')
      await world.shows('paused', 'PoolDeleting', `Cluster ${cluster} (it is paused`)
      await patch(`cluster/${cluster}`, { spec: { paused: false } })
      await world.until('nothing is left', async () => (await objectsOf('paused')).length === 0)
    })
  })

  test('`kobe up` names the right that it lacks', async () => {
    const subjects = JSON.parse(await world.onHost('get', 'clusterrolebinding/up', '-o=jsonpath={.subjects}'))
    await patch('clusterrolebinding/up', { subjects: null })
    try {
      const args = ['--host-kubeconfig', world.hostKubeconfig, '--state-dir=second']
      const { stderr } = await world.kobe.cli('up', '--http-port=0', '--https-port=0', ...args)
      say('$ kobe up', stderr)
      expect(stderr).toContain('cannot create resource "namespaces"')
      expect(stderr).toContain('fix: grant that right')
    } finally {
      await patch('clusterrolebinding/up', { subjects })
    }
  })

  test('a manager that is down is named, leases go on, and the pool recovers with the manager', async () => {
    await grantRights()
    await world.applyPool('down', FROM_REFERENCES)
    await world.ready('down')
    await world.host.manager.stop()
    const lease = await world.lease('down')
    try {
      await world.shows('down', 'ClusterApiUnavailable', 'Check that its manager and its providers run')
      expect(await lease.kubectl('get', 'namespace/default', '-o=name')).toContain('default')
      const [waiting] = world.members('down', 'Creating')
      expect(await world.objects(`${waiting}-`)).toEqual([])
      await world.kobe.cliOk('release', lease.id)
    } finally {
      await world.host.manager.start()
    }
    await expectGone('down', lease.cluster_name)
    await world.ready('down')
    await remove('down')
  })

  test('an operator that is killed in mid-creation and in mid-deletion finishes both', async () => {
    await grantRights()
    const release = world.host.standIn.hold('pool-crash-')
    await world.applyPool('crash', FROM_REFERENCES)
    const clusters = async () =>
      (await world.host.client.list(CAPI.clusters)).items.filter(({ metadata }) => metadata.name.includes('-crash-'))
    const { name, uid } = await world.until('its Cluster exists', async () => (await clusters())[0]?.metadata)
    await world.killAndRestartOperator(release)
    const [member] = await world.ready('crash')
    expect((await clusters()).map(({ metadata }) => metadata.uid)).toEqual([uid])

    const finalizers = (list: string[]) => patch(`standincontrolplane/${name}`, { metadata: { finalizers: list } })
    await finalizers(['kobe.test/hold'])
    await world.onHost('delete', 'clusterpool', 'crash', '--wait=false')
    const deletedAt = (kind: string) =>
      world.onHost('get', `${kind}/${name}`, '-o=jsonpath={.metadata.deletionTimestamp}')
    await world.until('the control plane is being deleted', async () => (await deletedAt('standincontrolplane')) !== '')
    await world.killAndRestartOperator()
    expect(await deletedAt('standincluster')).toBe('')
    expect(world.members('crash')).toEqual([member])
    await finalizers([])
    await expectGone('crash', member!)
  })
})
