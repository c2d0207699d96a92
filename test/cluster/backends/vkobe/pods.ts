/** A guest's workloads on real kubelets. */

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { SECRETS } from '../../../../src/api/builtin/core.ts'
import { PODS } from '../../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../../src/api/builtin/policy.ts'
import { VOLUME_CLAIMS } from '../../../../src/api/builtin/storage.ts'
import { secretText } from '../../../../src/kube/secret-data.ts'
import { blocksOf } from '../../../support/harness/manual.ts'
import { createGuestNamespace, type GuestNamespace, POLL, pod } from '../../../support/harness/vkobe/guest-namespace.ts'
import { installShop, removeShop, servingNodes, shell, webPods } from '../../../support/harness/vkobe/shop.ts'
import { type ControlPlane, STEP_MS, TEST_MS, type VkobeWorld } from '../../../support/harness/vkobe/world.ts'
import { eventually, KUBECTL, ok } from '../../../support/run.ts'

export function podTests(world: () => VkobeWorld, controlPlane: ControlPlane): void {
  describe('the workloads of a guest', { timeout: TEST_MS }, () => {
    let space: GuestNamespace
    beforeAll(async () => {
      space = await installShop(world(), controlPlane)
    }, TEST_MS)
    afterAll(() => space && removeShop(world(), space), TEST_MS)

    it('Helm installs a Deployment, a StatefulSet with a claim, and a hook Job', async () => {
      expect(await space.kubectl(['logs', 'job/migrate'])).toBe('migrated\n')
      expect(await space.exec('deployment/web', 'sh', '-c', 'echo $GREETING')).toBe('hello')
      expect(await space.kubectl(['get', 'pvc/data-db-0', '-o=jsonpath={.status.phase}'])).toBe('Bound')
      expect((await space.hostCopy(VOLUME_CLAIMS, 'data-db-0'))?.spec.volumeName).toBe(space.name)
      await space.kubectl(['delete', 'pod/db-0'])
      await expect.poll(() => space.exec('db-0', 'cat', '/data/starts'), POLL).toBe('db-0\ndb-0')
      await space.untilEvent('db-0', /Started: (Started container|Container started)/)
    })

    it('a pod sees its own name and labels, gets its grace period, and can be debugged', async () => {
      const fieldRef = (fieldPath: string) => ({ fieldRef: { fieldPath } })
      const volumes = [{ name: 'info', downwardAPI: { items: [{ path: 'labels', ...fieldRef('metadata.labels') }] } }]
      const container = shell('trap "sleep 2; exit 7" TERM; sleep 3600 & wait', {
        env: [{ name: 'POD', valueFrom: fieldRef('metadata.name') }],
        volumeMounts: [{ name: 'info', mountPath: '/info' }],
      })
      const own = pod('own', { volumes, terminationGracePeriodSeconds: 300 }, container)
      await space.apply({ ...own, metadata: { ...own.metadata, finalizers: ['example.com/hold'] } })
      await space.ready('own')
      const namespaceFile = '/var/run/secrets/kubernetes.io/serviceaccount/namespace'
      expect(await space.exec('own', 'sh', '-c', `echo $POD $(cat /info/labels) $(cat ${namespaceFile})`)).toBe(
        `own app="own" ${space.name}`,
      )
      await space.kubectl([
        'debug',
        'own',
        '--profile=baseline',
        '--image=busybox:1.35',
        '-c=look',
        '--',
        'echo',
        'seen',
      ])
      await expect.poll(() => space.kubectl(['logs', 'own', '-c=look']), POLL).toBe('seen\n')
      await space.kubectl(['delete', 'pod/own', '--wait=false'])
      const exitCode = ['get', 'pod/own', '-o=jsonpath={.status.containerStatuses[0].state.terminated.exitCode}']
      await expect.poll(() => space.kubectl(exitCode), POLL).toBe('7')
      await space.kubectl(['patch', 'pod/own', '--type=merge', '-p={"metadata":{"finalizers":null}}'])
      await space.kubectl(['wait', '--for=delete', '--timeout=5m', 'pod/own'])
    })

    it("a pod's status follows its own generation, and does not show the host's default requests", async () => {
      await space.apply(pod('modest', {}, { resources: { requests: { cpu: '20m' } } }))
      await space.ready('modest')
      const read = () => space.lease.client.get(PODS, { namespace: space.name, name: 'modest' })
      const { status } = await read()
      expect(status?.observedGeneration).toBe(1)
      expect(status?.containerStatuses?.[0]?.allocatedResources).toEqual({ cpu: '20m' })
      expect(Object.keys(status?.containerStatuses?.[0]?.resources?.requests ?? {})).toEqual(['cpu'])
      await space.kubectl(['patch', 'pod/modest', '-p={"spec":{"activeDeadlineSeconds":3600}}'])
      await expect.poll(async () => (await read()).status?.observedGeneration, POLL).toBe(2)
      await space.kubectl(['delete', 'pod/modest', '--wait=false'])
    })

    it("the script of the CI guide runs an image, and the host's pod gets the login for its registry", async () => {
      const own = await createGuestNamespace(world(), space.lease)
      onTestFinished(async () => {
        await own.remove()
      })
      const script = blocksOf('docs/guides/ci-jobs.md').find(({ file }) => file === 'test.sh')!.lines
      const inNamespace = `kubectl() { '${KUBECTL}' --kubeconfig '${own.lease.kubeconfigPath}' -n ${own.name} "$@"; }`
      const env = { IMAGE: 'registry.k8s.io/pause:3.10', REGISTRY_USER: 'ci', REGISTRY_PASSWORD: 'a password' }
      await ok('sh', ['-c', [inNamespace, ...script].join('\n')], { env, timeoutMs: STEP_MS })
      const { spec } = await own.untilHostCopy(
        PODS,
        await own.kubectl(['get', 'pods', '-o=jsonpath={.items[0].metadata.name}']),
      )
      const secret = await own.untilHostCopy(SECRETS, 'registry')
      expect(spec).toMatchObject({ imagePullSecrets: [{ name: secret.metadata.name }] })
      expect(secret.type).toBe('kubernetes.io/dockerconfigjson')
      expect(secretText(secret, '.dockerconfigjson')).toContain(btoa('ci:a password'))
    })

    it('the budget holds on the host, and the Deployment replaces a pod that the host evicts', async () => {
      await expect.poll(async () => (await space.hostCopy(DISRUPTION_BUDGETS, 'web'))?.spec.minAvailable, POLL).toBe(1)
      const { name } = (await webPods(space))[0]!.metadata
      const { metadata } = await space.untilHostCopy(PODS, name)
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: metadata.name } }
      await eventually('the host evicts the pod', STEP_MS, () =>
        world().client.raw('POST', `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}/eviction`, eviction),
      )
      await space.untilEvent(name, /EvictedByHost/)
      await expect.poll(async () => (await webPods(space)).map((one) => one.metadata.name), POLL).not.toContain(name)
      await expect.poll(() => servingNodes(space), POLL).toHaveLength(2)
    })
  })
}
