/** The main way of a vkobe member on a real cluster, from the chart to the receipt. */
import { beforeAll, describe, expect, test } from 'vitest'
import type { CleanupResult } from '../../../../src/client/wait-for-receipt.ts'
import { CREATES_NAMESPACE } from '../../../support/fixtures/bootstrap-script.ts'
import { SHOP, SHOP_FOLDER } from '../../../support/fixtures/shop-chart.ts'
import { provenUids } from '../../../support/harness/receipts.ts'
import { serveShopChart } from '../../../support/harness/vkobe/chart-repository.ts'
import { KOBE_IMAGE } from '../../../support/harness/vkobe/images.ts'
import {
  type ControlPlane,
  NAMESPACE,
  ON_DEMAND,
  STEP_MS,
  TEST_MS,
  VERSIONS,
  type VkobeLease,
  type VkobeWorld,
} from '../../../support/harness/vkobe/world.ts'
import { eventually } from '../../../support/run.ts'

const WEB = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: default}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - {name: web, image: 'busybox:1.35', command: [sh, -c, 'echo hello | tee /tmp/index.html; httpd -f -p 8080 -h /tmp']}
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: default}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
`

const LABEL = { 'kobe.kunobi.ninja/member-namespace': NAMESPACE }
const BASELINE = { ...LABEL, 'pod-security.kubernetes.io/enforce': 'baseline' }

const namespace = (name: string, labels: object): object => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, labels },
})

const binding = (kind: string, metadata: object, role: string): object => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind,
  metadata: { name: 'vkobe-test', labels: LABEL, ...metadata },
  roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: role },
  subjects: [{ kind: 'ServiceAccount', name: 'kobe-operator', namespace: NAMESPACE }],
})

export function leaseTests(started: () => VkobeWorld, controlPlane: ControlPlane): void {
  describe('a member', { timeout: TEST_MS }, () => {
    let world: VkobeWorld
    let lease: VkobeLease
    beforeAll(() => {
      world = started()
    })

    test('is leased with its addon running and its bootstrap job done', async () => {
      await world.apply({
        apiVersion: 'kobe.kunobi.ninja/v1alpha1',
        kind: 'BootstrapConfig',
        metadata: { name: 'team', namespace: NAMESPACE },
        spec: { job: { image: KOBE_IMAGE, runAsUser: 1000, command: CREATES_NAMESPACE } },
      })
      const gates = ['DNSHealthy', 'InClusterToken', 'SchedulingProbe'].map((type) => ({ type }))
      await world.makePool(controlPlane, {
        vkobe: { controlPlane },
        ...ON_DEMAND,
        addons: [
          { name: 'web', manifest: WEB },
          { name: 'shop', namespace: 'shop', chart: { ...SHOP, repository: await serveShopChart(world) } },
        ],
        bootstraps: [{ name: 'team' }],
        readinessGates: [
          ...gates,
          { type: 'NodesReady', count: 1 },
          { type: 'DeploymentReady', name: 'web', namespace: 'default' },
        ],
      })
      lease = await world.lease(controlPlane, '--verified')
      expect(await lease.kubectl(['get', 'namespaces'])).toContain('bootstrapped')
      expect(await lease.kubectl(['version'])).toContain(`Server Version: ${VERSIONS[controlPlane]}`)
      expect(await world.host('get', 'pods', `-n=${lease.hostNamespace}`)).toMatch(/web-.* Running/)
    })

    test('has the release of its chart, which the holder upgrades', async () => {
      expect(await lease.helm('list', '-n=shop')).toMatch(/deployed\s+shop-1.2.3/)
      expect(await lease.helm('upgrade', 'shop', SHOP_FOLDER, '-n=shop', '--set=colour=red')).toContain('REVISION: 2')
    })

    test('serves logs and exec, and its pods find a Service by name', async () => {
      expect(await lease.kubectl(['logs', 'deployment/web'])).toBe('hello\n')
      const fetch = () => lease.kubectl(['exec', 'deployment/web', '--', 'timeout', '5', 'wget', '-qO-', 'http://web'])
      expect(await eventually('the Service answers', STEP_MS, fetch)).toBe('hello\n')
    })

    // These do not depend on the control plane.
    if (controlPlane === 'upstream') {
      test('cannot be evicted while it is leased', async () => {
        const name = `${lease.cluster_name}-server`
        await world.host('wait', `pdb/${name}`, '--for=jsonpath={.status.desiredHealthy}=1', '--timeout=5m')
        const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: `${name}-0` } }
        const evicted = world.client.raw('POST', `/api/v1/namespaces/${NAMESPACE}/pods/${name}-0/eviction`, eviction)
        await expect(evicted).rejects.toThrow('disruption budget')
      })

      test("gives the operator no right outside its guests' namespaces", async () => {
        const as = [`--as=system:serviceaccount:${NAMESPACE}:kobe-operator`, '--dry-run=server']
        const create = (object: object) =>
          world.cluster.kubectl(['create', ...as, '-f', '-'], { input: JSON.stringify(object) })
        const inGuest = { namespace: lease.hostNamespace }
        await create(namespace('vkobe-test', BASELINE))
        await create(binding('RoleBinding', inGuest, 'kobe-vkobe-syncer'))
        const refused: [object, string][] = [
          [namespace('other', BASELINE), 'the prefix vkobe-'],
          [namespace('vkobe-test', {}), 'the prefix vkobe-'],
          [namespace('vkobe-test', LABEL), 'baseline or restricted'],
          [binding('RoleBinding', { namespace: 'default' }, 'kobe-vkobe-syncer'), 'the prefix vkobe-'],
          [binding('RoleBinding', inGuest, 'admin'), 'is attempting to grant RBAC permissions|may only bind'],
          [binding('ClusterRoleBinding', {}, 'kobe-vkobe-syncer'), 'may only bind'],
        ]
        for (const [object, why] of refused) await expect(create(object)).rejects.toThrow(new RegExp(why))
        for (const object of [`namespace/${NAMESPACE}`, 'clusterrolebinding/kobe-operator']) {
          await expect(world.host('delete', object, ...as)).rejects.toThrow('the prefix vkobe-')
        }
      })
    }

    test('leaves nothing on the host when it is released, and the receipt proves that', async () => {
      const kinds =
        'all,cm,secret,sa,pvc,pdb,netpol,endpointslices,quota,limits,rolebindings,namespaces,clusterrolebindings'
      const everything = async (): Promise<{ metadata: { uid: string; name: string; namespace?: string } }[]> =>
        JSON.parse(await world.host('get', kinds, '-A', '-o=json')).items
      const own = (await everything()).filter(({ metadata }) =>
        `${metadata.namespace}/${metadata.name}`.includes(`${lease.cluster_name}-`),
      )
      const uidsOf = (name: string): string[] =>
        own.flatMap(({ metadata }) => (metadata.name === name ? metadata.uid : []))
      await world.kobe.cliOk('release', lease.id)
      const { receipt } = await eventually('there is a receipt', STEP_MS, () =>
        world.kobe.json<CleanupResult>('receipt', lease.id, '--wait'),
      )
      expect(receipt?.outcome).toBe('verified')
      const parts = [...uidsOf(lease.hostNamespace), ...uidsOf(`${lease.cluster_name}-server-0`)]
      expect(parts).toHaveLength(3)
      expect(provenUids(receipt as Parameters<typeof provenUids>[0])).toEqual(expect.arrayContaining(parts))
      const uids = new Set(own.map(({ metadata }) => metadata.uid))
      // The garbage collector removes the EndpointSlices of the member's Services.
      await world.until(
        'nothing is left',
        async () => !(await everything()).some(({ metadata }) => uids.has(metadata.uid)),
      )
    })
  })
}
