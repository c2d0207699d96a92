/** What a new member with simulated workloads contains, and what it does without a workload. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { createLauncher, renderAdminKubeconfig } from '../../../../src/backends/embedded/launcher.ts'
import { systemClock } from '../../../../src/kube/clock.ts'
import { silentLog } from '../../../../src/kube/log.ts'
import { renderKubeconfig } from '../../../../src/pki/index.ts'
import { certificateRequest } from '../../../support/fixtures/signing-request.ts'
import { needs } from '../../../support/needs.ts'
import { eventually, kubectl } from '../../../support/run.ts'

const WAIT_MS = 60_000
const POLL = { timeout: WAIT_MS }
const containers = [{ name: 'main', image: 'app' }]
const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }

describe.runIf(needs('kubectl'))('a member with simulated workloads', { timeout: 180_000 }, () => {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-fresh-'))
  const launcher = createLauncher({ stateDir: join(dir, 'members'), clock: systemClock, log: silentLog })
  const options = { env: { HOME: dir } }

  afterAll(async () => {
    for (const { name, uid } of await launcher.list())
      await eventually(`${name} is gone`, WAIT_MS, async () => (await launcher.destroy(name, uid)).gone)
    await launcher.close()
    rmSync(dir, { recursive: true, force: true })
  }, 180_000)

  async function start(name: string, simulatedNodes = 2) {
    const spec = { name, uid: name, storage: 'sqlite', isolation: 'shared', simulatedNodes } as const
    const credentials = await eventually(
      `${name} runs`,
      WAIT_MS,
      async () => (await launcher.ensure(spec)).state === 'Running' && (await launcher.credentials(name, name)),
    )
    const path = join(dir, `${name}.kubeconfig`)
    writeFileSync(path, renderAdminKubeconfig(name, credentials))
    const run = async (...args: string[]) => (await kubectl(path, args, options)).trim()
    return {
      credentials,
      run,
      read: (what: string, jsonpath: string) => () => run('get', what, `-o=jsonpath=${jsonpath}`),
      create: (...items: object[]) =>
        kubectl(path, ['create', '--validate=false', '-f', '-'], {
          ...options,
          input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
        }),
      stop: () => eventually(`${name} has stopped`, WAIT_MS, async () => (await launcher.stop(name, name)).gone),
    }
  }

  test('has Ready nodes, a default class and the Endpoints of its API, before the simulation starts', async () => {
    const { run } = await start('new')
    await run('wait', '--for=condition=Ready', 'node', '--all')
    const all = await run('get', 'services,nodes,storageclasses,endpoints,endpointslices')
    expect(all).toMatch(/simulated-1 +Ready.*simulated-2 +Ready.*standard \(default\).*kubernetes +10\.[\d.]+:6443/s)
    // The kubelet's first act is to create these.
    expect(await run('get', 'leases', '-n=kube-node-lease')).toBe('')
  })

  test('keeps what its holder does to the nodes, also after a restart', async () => {
    const first = await start('nodes')
    const node = first.read('nodes', '{.items[*].metadata.name} {..labels.disk} {..taints[*].key} {..bootID}')
    const bootId = await first.read('node/simulated-1', '{..bootID}')()
    await first.run('label', 'node/simulated-1', 'disk=ssd')
    await first.run('cordon', 'simulated-1')
    await first.run('delete', 'node/simulated-2', 'storageclass/standard')
    await expect.poll(node, POLL).toBe(`simulated-1 ssd node.kubernetes.io/unschedulable ${bootId}`)
    await first.stop()
    const { run } = await start('nodes')
    await run('uncordon', 'simulated-1')
    await expect.poll(node, POLL).toBe(`simulated-1 ssd  ${bootId}`)
    expect(await run('get', 'storageclasses')).toBe('')
  })

  test('gives a lone LoadBalancer an address, and a Service its Endpoints', async () => {
    const { run, read } = await start('services')
    await run('create', 'service', 'loadbalancer', 'web', '--tcp=80:8080')
    await expect.poll(read('service/web', '{..hostname}'), POLL).toBe('web.default.simulated.invalid')
    await run('run', 'web', '--image=app', '--labels=app=web')
    await expect.poll(read('endpoints/web', '{..addresses[*].targetRef.name}:{..port}'), POLL).toBe('web:8080')
    await run('delete', 'service/web')
    await expect.poll(read('endpoints', '{.items[*].metadata.name}'), POLL).toBe('kubernetes')
  })

  test('tells an autoscaler that it has no effect', async () => {
    const { run, read } = await start('autoscaler')
    await run('create', 'deployment', 'web', '--image=app')
    await run('autoscale', 'deployment', 'web', '--max=3')
    await expect.poll(read('events', '{..message}'), POLL).toContain('the autoscaler never changes')
  })

  test('binds and deletes claims, also that of an ephemeral volume, and ends the sidecar of a finished pod', async () => {
    const { run, read, create } = await start('claims')
    const metadata = { name: 'data', finalizers: ['kubernetes.io/pvc-protection'] }
    const spec = {
      restartPolicy: 'Never',
      containers,
      initContainers: [{ name: 'proxy', image: 'proxy', restartPolicy: 'Always' }],
      volumes: [{ name: 'scratch', ephemeral: { volumeClaimTemplate: { spec: claimSpec } } }],
    }
    await create(
      { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: claimSpec },
      { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'once' }, spec },
    )
    const claims = read('pvc', '{range .items[*]}{.metadata.name} {.spec.storageClassName} {.status.phase},{end}')
    await expect.poll(claims, POLL).toBe('data standard Bound,once-scratch standard Bound,')
    await expect.poll(() => run('get', 'pod/once'), POLL).toMatch(/0\/2 +Completed/)
    await run('delete', 'pod/once', 'pvc/data', '--wait=false')
    await expect.poll(() => run('get', 'pvc,pv'), POLL).toBe('')
  })

  test('signs an approved request, and accepts the certificate', async () => {
    const { run, read, create, credentials } = await start('signing')
    const { request, key } = await certificateRequest('O=dev, CN=ann')
    await create({
      apiVersion: 'certificates.k8s.io/v1',
      kind: 'CertificateSigningRequest',
      metadata: { name: 'ann' },
      spec: { request, signerName: 'kubernetes.io/kube-apiserver-client', usages: ['client auth'] },
    })
    await run('certificate', 'approve', 'ann')
    const certificate = read('csr/ann', '{.status.certificate}')
    const clientCert = atob(await eventually('a certificate', WAIT_MS, async () => (await certificate()) || undefined))
    const path = join(dir, 'ann.kubeconfig')
    const { url, pki } = credentials
    writeFileSync(path, renderKubeconfig({ name: 'ann', server: url, caCert: pki.caCert, clientCert, clientKey: key }))
    expect(await kubectl(path, ['auth', 'whoami'], options)).toMatch(/ann.*\[dev system:authenticated\]/s)
  })

  test('gains only the nodes for its first workload if it was stored without these objects', async () => {
    await (await start('stored', 0)).stop()
    const { run, read } = await start('stored', 1)
    await run('create', 'service', 'clusterip', 'web', '--tcp=80')
    expect(await run('get', 'nodes,storageclasses,endpoints,endpointslices')).toBe('')
    await run('run', 'web', '--image=app', '--labels=app=web')
    await expect.poll(read('endpointslices', '{..nodeName}'), POLL).toBe('simulated-1')
    expect(await run('get', 'storageclasses,endpoints')).toBe('')
  })
})
