/** Names, webhooks and streams of a leased member, through the lease's kubeconfig. */
import { createHash, randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { muslLookup } from '../../../../scripts/assets/musl-lookup.ts'
import { createPki } from '../../../../src/pki/index.ts'
import {
  createGuestNamespace,
  type GuestNamespace,
  type Item,
  POLL,
  pod,
  service,
  webPod,
} from '../../../support/harness/vkobe/guest-namespace.ts'
import { KOBE_IMAGE } from '../../../support/harness/vkobe/images.ts'
import {
  type ControlPlane,
  NAMESPACE,
  STEP_MS,
  TEST_MS,
  type VkobeWorld,
} from '../../../support/harness/vkobe/world.ts'
import { eventually, KUBECTL, ROOT, type Running, run, start } from '../../../support/run.ts'
import { say } from '../../../support/say.ts'

const GLIBC_LOOKUP = `require('dns').lookup(process.argv[1], { all: true }, (error, found) =>
  console.log(error ? error.code : found.map(({ address }) => address).join('\\n')))`
const GATE = 'example.test/warm'
const SCRATCH = { volumes: [{ name: 'scratch', emptyDir: {} }] }
const SCRATCH_MOUNT = { volumeMounts: [{ name: 'scratch', mountPath: '/scratch' }] }

export function netTests(world: () => VkobeWorld, controlPlane: ControlPlane): void {
  describe('the network of a guest', { timeout: TEST_MS }, () => {
    let space: GuestNamespace
    beforeAll(async () => {
      space = await createGuestNamespace(world(), await world().shared(controlPlane))
      await space.apply(
        webPod('web', 'hello', { hostname: 'web-0', subdomain: 'set' }),
        pod('client', SCRATCH, { image: KOBE_IMAGE, ...SCRATCH_MOUNT }),
        webPod('gated', 'warm', { readinessGates: [{ conditionType: GATE }] }),
        service('web'),
        service('gated'),
        service('set', { clusterIP: 'None', selector: { app: 'web' } }),
      )
      await space.ready('web', 'client')
    }, TEST_MS)
    afterAll(() => space?.remove(), TEST_MS)

    names(() => space)
    ownView(() => space)
    operator(() => space)
    streams(world, () => space)
    copies(world, () => space)
  })
}

function names(space: () => GuestNamespace): void {
  const field = (object: string, path: string) => space().kubectl(['get', object, `-o=jsonpath={${path}}`])
  beforeAll(() => space().kubectl(['cp', muslLookup(), 'client:/scratch/musl']), TEST_MS)

  it.each([
    ['musl', ['sh', '-c', 'cd /scratch/musl && ./libc.so ./lookup $0 2>&1 || true'], 'Name does not resolve'],
    ['glibc', ['node', '-e', GLIBC_LOOKUP], 'ENOTFOUND'],
  ])('resolves Services for a %s program', async (library, lookup, unknown) => {
    const { name: namespace, apply, exec, lease } = space()
    const resolve = (name: string) => exec('client', ...lookup, name)
    const externalName = `web.${namespace}.svc.cluster.local`
    await apply({ kind: 'Service', metadata: { name: library }, spec: { type: 'ExternalName', externalName } })
    const [clusterIp, podIp] = [await field('service/web', '.spec.clusterIP'), await field('pod/web', '.status.podIP')]
    const apiIp = await lease.kubectl(['get', 'service/kubernetes', '-n=default', '-o=jsonpath={.spec.clusterIP}'])
    const expected = {
      web: clusterIp,
      [`web.${namespace}`]: clusterIp,
      [`${externalName}.`]: clusterIp,
      [library]: clusterIp,
      set: podIp,
      'web-0.set': podIp,
      'kubernetes.default.svc': apiIp,
      // This Service exists on the host.
      [`kobe.${NAMESPACE}.svc.cluster.local.`]: unknown,
    }
    for (const [name, answer] of Object.entries(expected)) {
      await expect.poll(() => resolve(name), { ...POLL, message: name }).toBe(answer)
    }
  })

  it('routes a Service with a selector, and one whose endpoints are written by hand', async () => {
    const subsets = [
      { addresses: [{ ip: await field('pod/web', '.status.podIP') }], ports: [{ name: 'http', port: 8080 }] },
    ]
    await space().apply(service('manual', { selector: undefined }), {
      kind: 'Endpoints',
      metadata: { name: 'manual' },
      subsets,
    })
    for (const name of ['web', 'manual']) {
      await expect.poll(() => space().exec('client', 'timeout', '5', 'wget', '-qO-', name), POLL).toBe('hello')
    }
  })
}

function ownView(space: () => GuestNamespace): void {
  it('gives a pod with a subdomain its full name', async () => {
    const { name: namespace, exec, kubectl } = space()
    const full = `web-0.set.${namespace}.svc.cluster.local`
    const address = await kubectl(['get', 'pod/web', '-o=jsonpath={.status.podIP}'])
    expect(await exec('web', 'sh', '-c', 'hostname; hostname -f')).toBe(`web-0\n${full}`)
    expect(await exec('web', 'cat', '/etc/hosts')).toContain(`${address}\t${full}\tweb-0`)
  })

  it('sends a pod traffic only while its readiness gate is open', async () => {
    const { kubectl, exec } = space()
    const ask = () => exec('client', 'sh', '-c', 'timeout 2 wget -qO- gated 2>/dev/null || echo refused')
    const setGate = (status: string) => {
      const patch = JSON.stringify({ status: { conditions: [{ type: GATE, status }] } })
      return kubectl(['patch', 'pod/gated', '--subresource=status', `-p=${patch}`])
    }
    await kubectl(['wait', '--for=condition=ContainersReady', '--timeout=5m', 'pod/gated'])
    expect(await ask()).toBe('refused')
    await setGate('True')
    await expect.poll(ask, POLL).toBe('warm')
    await setGate('False')
    await expect.poll(ask, POLL).toBe('refused')
  })
}

function operator(space: () => GuestNamespace): void {
  it('runs an operator that talks to the guest, and whose webhook refuses an object', async () => {
    const { name: namespace, apply, kubectl, ready } = space()
    const widget = (name: string, size: number) =>
      apply({ apiVersion: 'example.test/v1', kind: 'Widget', metadata: { name }, spec: { size } })
    const pki = await createPki({ hosts: [`operator.${namespace}.svc`] })
    await apply(WIDGETS)
    await eventually('the kind is served', STEP_MS, () => kubectl(['get', 'widgets']))
    await kubectl(['create', 'role', 'operator', '--verb=list,patch', '--resource=widgets,widgets/status'])
    await kubectl(['create', 'rolebinding', 'operator', '--role=operator', `--serviceaccount=${namespace}:default`])
    await apply(...operatorItems(pki.servingCert, pki.servingKey))
    await ready('operator')
    onTestFinished(async () => {
      await kubectl(['delete', '--ignore-not-found', `validatingwebhookconfiguration/${namespace}`])
    })
    await apply(webhookItem(namespace, pki.caCert))

    const tooLarge = () => widget(`large-${randomBytes(2).toString('hex')}`, 11).catch(String)
    await expect.poll(tooLarge, POLL).toContain('"widgets.example.test" denied the request: size 11 is too large')
    await widget('small', 3)
    await kubectl(['wait', '--for=jsonpath={.status.phase}=Built', '--timeout=5m', 'widget/small'])
  })
}

const WIDGETS: Item = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.example.test' },
  spec: {
    group: 'example.test',
    scope: 'Namespaced',
    names: { kind: 'Widget', plural: 'widgets' },
    versions: [
      {
        ...{ name: 'v1', served: true, storage: true, subresources: { status: {} } },
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
}

function operatorItems(cert: string, key: string): Item[] {
  const source = readFileSync(join(ROOT, 'test/assets/vkobe-operator/operator.mjs'), 'utf8')
  const volumes = [
    { name: 'tls', secret: { secretName: 'operator' } },
    { name: 'app', configMap: { name: 'operator' } },
  ]
  const container = {
    image: KOBE_IMAGE,
    command: ['node', '/app/operator.mjs', '$(KUBERNETES_SERVICE_HOST)'],
    env: [{ name: 'NODE_EXTRA_CA_CERTS', value: '/var/run/secrets/kubernetes.io/serviceaccount/ca.crt' }],
    volumeMounts: volumes.map(({ name }) => ({ name, mountPath: `/${name}` })),
    readinessProbe: { tcpSocket: { port: 9443 }, periodSeconds: 1 },
  }
  return [
    { kind: 'Secret', metadata: { name: 'operator' }, stringData: { 'tls.crt': cert, 'tls.key': key } },
    { kind: 'ConfigMap', metadata: { name: 'operator' }, data: { 'operator.mjs': source } },
    service('operator', { ports: [{ port: 443, targetPort: 9443 }] }),
    pod('operator', { volumes }, container),
  ]
}

const webhookItem = (namespace: string, caCert: string): Item => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name: namespace },
  webhooks: [
    {
      name: 'widgets.example.test',
      clientConfig: { service: { namespace, name: 'operator' }, caBundle: btoa(caCert) },
      rules: [{ apiGroups: ['example.test'], apiVersions: ['v1'], resources: ['widgets'], operations: ['CREATE'] }],
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
    },
  ],
})

function streams(world: () => VkobeWorld, space: () => GuestNamespace): void {
  const words = (args: string[]) => [`--kubeconfig=${space().lease.kubeconfigPath}`, `-n=${space().name}`, ...args]
  const envOf = (protocol: string) => ({
    ...world().kobe.env,
    KUBECTL_REMOTE_COMMAND_WEBSOCKETS: String(protocol === 'WebSocket'),
    KUBECTL_PORT_FORWARD_WEBSOCKETS: String(protocol === 'WebSocket'),
  })
  function background(protocol: string, ...args: string[]): Running {
    const running = start(KUBECTL, words(args), { env: envOf(protocol) })
    onTestFinished(() => {
      running.child.kill()
    })
    return running
  }

  it.each(['WebSocket', 'SPDY'])('passes the streams and the exit code of exec over %s', async (protocol) => {
    const args = words(['exec', '-i', 'web', '--', 'sh', '-c', 'cat; echo problem >&2; exit 3'])
    const result = await run(KUBECTL, args, { env: envOf(protocol), input: 'from stdin', timeoutMs: STEP_MS })
    expect(result).toEqual({ code: 3, stdout: 'from stdin', stderr: expect.stringContaining('problem') })
  })

  it.each(['WebSocket', 'SPDY'])('forwards a port over %s', async (protocol) => {
    const forward = background(protocol, 'port-forward', '--address=127.0.0.1', 'service/web', ':80')
    const address = await eventually(
      'kubectl listens',
      STEP_MS,
      async () => /127\.0\.0\.1:\d+/.exec(forward.output())?.[0],
    )
    expect(await (await fetch(`http://${address}/`)).text()).toBe('hello\n')
  })

  it('follows a log until its container ends, and attaches to the container', async () => {
    const command = ['sh', '-c', 'echo first; read line; echo "read $line"']
    await space().apply(pod('talker', { restartPolicy: 'Never' }, { command, stdin: true }))
    await space().ready('talker')
    const logs = background('WebSocket', 'logs', '-f', 'talker')
    await expect.poll(logs.output, POLL).toBe('first\n')
    await space().kubectl(['attach', '-i', 'talker'], { input: 'second\n' })
    expect([await logs.exited, logs.output()]).toEqual([0, 'first\nread second\n'])
  })

  it("explains a missing log with the guest's names", async () => {
    await expect(space().kubectl(['logs', '--previous', 'web'])).rejects.toThrow(
      'container "main" in pod "web" not found',
    )
  })
}

function copies(world: () => VkobeWorld, space: () => GuestNamespace): void {
  it('copies 100 MB into a pod and back', async () => {
    const [sent, received] = [join(world().kobe.dir, 'sent'), join(world().kobe.dir, 'received')]
    const digestOf = (path: string) => createHash('sha256').update(readFileSync(path)).digest('hex')
    writeFileSync(sent, randomBytes(100_000_000))
    await space().kubectl(['cp', sent, 'client:/scratch/large'])
    expect(await space().exec('client', 'sha256sum', '/scratch/large')).toContain(digestOf(sent))
    // Kubernetes itself can drop the end of a large download, in any cluster: a ping resets a connection that is closing.
    // kubectl then reports an error and exits, also with `--retries`. A download that it calls a success must be whole.
    // Only that error is repeated, and only twice, so that a fault of Kobe's relay still fails the test.
    const download = (retries: number): Promise<string> =>
      space()
        .kubectl(['cp', 'client:/scratch/large', received])
        .catch((error: Error) => {
          if (retries === 0 || !/unexpected EOF|connection reset by peer|broken pipe/.test(error.message)) throw error
          say(`The download is repeated: ${error.message}`)
          return download(retries - 1)
        })
    await download(2)
    expect(digestOf(received)).toBe(digestOf(sent))
  })
}
