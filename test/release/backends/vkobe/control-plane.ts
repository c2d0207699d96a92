/** What an API server and its controllers do for pods that really run. Upstream's control plane is the reference for the embedded one. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { VOLUME_CLAIMS } from '../../../../src/api/builtin/storage.ts'
import { createPki } from '../../../../src/pki/index.ts'
import {
  createGuestNamespace,
  type GuestNamespace,
  POLL,
  pod,
  service,
  webPod,
} from '../../../support/harness/vkobe/guest-namespace.ts'
import { KOBE_IMAGE } from '../../../support/harness/vkobe/images.ts'
import { type ControlPlane, STEP_MS, TEST_MS, type VkobeWorld } from '../../../support/harness/vkobe/world.ts'
import { eventually, ROOT } from '../../../support/run.ts'

type Space = () => GuestNamespace

export function controlPlaneTests(world: () => VkobeWorld, controlPlane: ControlPlane): void {
  describe('the control plane of a guest', { timeout: TEST_MS }, () => {
    let space: GuestNamespace
    beforeAll(async () => {
      space = await createGuestNamespace(world(), await world().shared(controlPlane))
      await space.apply(webPod('web', 'hello'), service('web'), service('empty'))
      await space.ready('web')
    }, TEST_MS)
    afterAll(() => space?.remove(), TEST_MS)

    requests(() => space)
    controllers(() => space)
    aggregation(() => space)
  })
}

function requests(space: Space): void {
  const get = (path: string) => space().kubectl(['get', `--raw=/api/v1/namespaces/${space().name}/${path}`])

  it('proxies to a pod and to a Service', async () => {
    for (const target of ['pods/web', 'pods/http:web:8080', 'services/web:http', 'services/web:80']) {
      await expect.poll(() => get(`${target}/proxy/index.html`), { ...POLL, message: target }).toBe('hello\n')
    }
    await expect(get('services/empty:http/proxy/')).rejects.toThrow('no endpoints available for service "empty"')
  })

  it('refuses a pod without its ServiceAccount, and mounts no token where none is wanted', async () => {
    const { apply, name, ready, exec } = space()
    await expect(apply(pod('stranger', { serviceAccountName: 'absent' }))).rejects.toThrow(
      `pods "stranger" is forbidden: error looking up service account ${name}/absent: serviceaccount "absent" not found`,
    )
    await apply({ kind: 'ServiceAccount', metadata: { name: 'bare' }, automountServiceAccountToken: false })
    await eventually('the pod is admitted', STEP_MS, () => apply(pod('bare', { serviceAccountName: 'bare' })))
    await ready('bare')
    const files = (pod: string) => exec(pod, 'sh', '-c', 'echo /var/run/secrets/kubernetes.io/serviceaccount/t*')
    expect([await files('web'), await files('bare')]).toEqual([
      expect.stringMatching(/token$/),
      expect.stringMatching(/\*$/),
    ])
  })
}

function controllers(space: Space): void {
  it('tells the pods of an Indexed Job their index', async () => {
    const command = ['sh', '-c', 'echo $JOB_COMPLETION_INDEX $(hostname)']
    const template = { spec: pod('unused', { restartPolicy: 'Never' }, { command })['spec'] }
    const spec = { completionMode: 'Indexed', completions: 2, parallelism: 2, template }
    await space().apply({ apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'work' }, spec })
    await space().kubectl(['wait', '--for=condition=Complete', '--timeout=5m', 'job/work'])
    const lines = (await space().kubectl(['logs', '-l=job-name=work'])).trim().split('\n')
    expect(lines.sort()).toEqual(['0 work-0', '1 work-1'])
  })

  it('protects a claim, and lets it go when no running pod uses it', async () => {
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } }
    await space().apply({ kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec })
    await space().apply(pod('waiting', { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }))
    const { metadata } = await space().lease.client.get(VOLUME_CLAIMS, { namespace: space().name, name: 'data' })
    expect(metadata.finalizers).toEqual(['kubernetes.io/pvc-protection'])
    await space().kubectl(['delete', 'pvc/data'])
  })
}

function aggregation(space: Space): void {
  it('serves an aggregated API from a pod, and tells it who calls', async () => {
    const { name: namespace, apply, kubectl } = space()
    const { servingCert, servingKey, caCert } = await createPki({ hosts: [`gadgets.${namespace}.svc`] })
    const trusted = await space().lease.kubectl([
      ...['get', '-n=kube-system', 'configmap/extension-apiserver-authentication'],
      '-o=jsonpath={.data.requestheader-client-ca-file}',
    ])
    const source = readFileSync(join(ROOT, 'test/assets/vkobe-operator/gadgets.mjs'), 'utf8')
    const stringData = { 'tls.crt': servingCert, 'tls.key': servingKey, 'ca.crt': trusted, 'gadgets.mjs': source }
    const container = {
      image: KOBE_IMAGE,
      command: ['node', '/app/gadgets.mjs'],
      volumeMounts: [{ name: 'app', mountPath: '/app' }],
    }
    const apiService = 'apiservice/v1.gadgets.example.test'
    onTestFinished(async () => {
      await kubectl(['delete', '--ignore-not-found', apiService])
    })
    await apply(
      { kind: 'Secret', metadata: { name: 'gadgets' }, stringData },
      service('gadgets', { ports: [{ port: 443, targetPort: 9443 }] }),
      pod('gadgets', { volumes: [{ name: 'app', secret: { secretName: 'gadgets' } }] }, container),
      {
        apiVersion: 'apiregistration.k8s.io/v1',
        kind: 'APIService',
        metadata: { name: 'v1.gadgets.example.test' },
        spec: {
          ...{ group: 'gadgets.example.test', version: 'v1', groupPriorityMinimum: 100, versionPriority: 100 },
          service: { namespace, name: 'gadgets' },
          caBundle: btoa(caCert),
        },
      },
    )
    await kubectl(['wait', '--for=condition=Available', '--timeout=5m', apiService])
    const listed = () => kubectl(['get', 'gadgets', '--as=alice', '--as-group=system:masters', '-o=name'])
    await expect.poll(listed, POLL).toBe('gadget.gadgets.example.test/for-alice\n')
    await expect(kubectl(['get', 'gadgets', '--as=bob'])).rejects.toThrow('User "bob" cannot list resource "gadgets"')
  })
}
