/** One k3s member with an agent, a volume, a node port, a taint, image sources and limits, as a real kubelet runs it. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { quantityOf } from '../../../../src/api/quantity.ts'
import { serverStatefulSet } from '../../../../src/backends/k3s/render/server.ts'
import {
  K3S_STEP_MS,
  K3S_TEST_MS,
  type K3sLease,
  type K3sWorld,
  k3sImage,
  localVolume,
  NAMESPACE,
  startK3sWorld,
} from '../../../support/harness/k3s-world.ts'
import { needs } from '../../../support/needs.ts'
import { type ImageSources, imageTests, prepareImageSources } from './images.ts'

const MEMBER = 'pool-full-1'
const [AGENT, SERVER] = [`${MEMBER}-agent-0`, `${MEMBER}-server-0`]
const POLL = { timeout: K3S_STEP_MS, interval: 1000 }

type Probe = { exec: { command: string[] } }

const DISK = localVolume('Delete')

describe.runIf(needs('kubectl', 'k3s'))('a k3s member with a full template', { timeout: K3S_TEST_MS }, () => {
  let world: K3sWorld
  let lease: K3sLease
  let sources: ImageSources
  beforeAll(async () => {
    world = await startK3sWorld()
    await world.apply(DISK.volume)
    sources = await prepareImageSources(world)
    await world.makePool('full', {
      scaling: { minReady: 1, maxClusters: 1 },
      resources: { limits: { memory: '2Gi', 'ephemeral-storage': '3Gi' } },
      k3s: sources.k3s,
      cluster: {
        agents: 1,
        taints: [{ key: 'dedicated', value: 'control', effect: 'NoSchedule' }],
        serverArgs: ['--cluster-domain=guest.test', '--disable=traefik,servicelb,metrics-server'],
        persistence: DISK.persistence,
        placement: { intraInstance: { mode: 'SameHost' } },
        expose: { exposeType: 'NodePort', nodePort: 30_443 },
        registryMirrors: sources.registryMirrors,
        kubeletSharedMount: {},
      },
    })
    lease = await world.lease('full')
  }, K3S_TEST_MS)
  afterAll(async () => {
    sources?.registry.stop()
    await world?.dispose()
  }, K3S_TEST_MS)

  const inPod = (pod: string, ...command: string[]) => world.host('exec', pod, '--', ...command)
  const addressOf = (service: string, namespace: string) =>
    world.host('get', `service/${service}`, `-n=${namespace}`, '-o=jsonpath={.spec.clusterIP}')

  /** Runs a script in a new pod of the guest, and returns its output. */
  async function inGuest(name: string, script: string, spec: object = {}): Promise<string> {
    const overrides = `--overrides=${JSON.stringify({ spec })}`
    await lease.kubectl(['run', name, '--image=busybox:1.35', '--restart=Never', overrides, '--', 'sh', '-c', script])
    await lease.kubectl(['wait', `pod/${name}`, '--for=jsonpath={.status.phase}=Succeeded', '--timeout=5m'])
    return await lease.kubectl(['logs', name])
  }

  const nodes = async (field: string) =>
    (await lease.kubectl(['get', 'nodes', `-o=jsonpath={.items[*].${field}}`])).split(' ')

  test('is reached by its node port', async () => {
    expect(world.members('full')[0]?.status?.creationManifest?.[0]?.name).toMatch(/:30443$/)
    expect(await nodes('metadata.name')).toEqual([AGENT, SERVER])
  })

  test('offers its memory limit less the share of k3s itself', async () => {
    expect((await nodes('status.allocatable.memory')).map(quantityOf)).toEqual(['1792Mi', '1280Mi'].map(quantityOf))
  })

  test('offers no more storage than its limit', async () => {
    const offered = (await nodes('status.allocatable.ephemeral-storage')).map((text) => quantityOf(text) / 2 ** 30)
    expect(offered).toEqual([expect.closeTo(3), expect.closeTo(3)])
  })

  test('has the taint on its server only, so that DNS runs on the agent', async () => {
    expect(await lease.kubectl(['get', `node/${SERVER}`, '-o=jsonpath={.spec.taints}'])).toContain('dedicated')
    // The node controller removes its not-ready:NoExecute taint some seconds after the node is Ready. Pods tolerate it meanwhile.
    await expect.poll(() => lease.kubectl(['get', `node/${AGENT}`, '-o=jsonpath={.spec.taints}']), POLL).toBe('')
  })

  test("does not find the host's Services by their short names, even from the node's network", async () => {
    const script = 'cat /etc/resolv.conf; timeout 20 nc -w1 kubernetes.default 1 2>&1; true'
    const output = await inGuest('short', script, { hostNetwork: true })
    expect(output).toContain("bad address 'kubernetes.default'")
    expect(output).not.toContain('cluster.local')
  })

  test("finds the host's Services by their full names when it has a cluster domain of its own", async () => {
    const script = `until nslookup ${SERVER.slice(0, -2)}.${NAMESPACE}.svc.cluster.local.; do sleep 1; done`
    expect(await inGuest('full', script)).toContain(await addressOf(`${MEMBER}-server`, NAMESPACE))
  })

  test('would fail the readiness probe of a pool with several servers while only its ping answers', async () => {
    const cluster = { version: 'v1.34.3+k3s1', servers: 3, serverArgs: [] }
    const { spec } = serverStatefulSet({ name: MEMBER, namespace: NAMESPACE, backend: { type: 'k3s' }, cluster })
    const { template } = spec as { template: { spec: { containers: [{ readinessProbe: Probe }] } } }
    const { command } = template.spec.containers[0].readinessProbe.exec
    expect(await inPod(SERVER, ...command)).toBe('ok')
    // In k3s itself the API server is not a process of its own.
    if (!k3sImage().repository.includes('standin')) return
    await inPod(SERVER, 'killall', '-STOP', 'kube-apiserver')
    onTestFinished(async () => {
      await inPod(SERVER, 'killall', '-CONT', 'kube-apiserver')
    })
    await expect(inPod(SERVER, ...command, '--request-timeout=1s')).rejects.toThrow(/exceeded|timeout/i)
  })

  imageTests(() => ({ world, lease, sources }))

  test.each([SERVER, AGENT])('%s has the mirrors, and neither a token of the host nor the admin key', async (pod) => {
    expect(await inPod(pod, 'cat', '/etc/rancher/k3s/registries.yaml')).toContain(sources.registry.host)
    expect(await inPod(pod, 'sh', '-c', 'ls -d /var/run/secrets /etc/kobe/authorities/admin.key || true')).toBe('')
  })

  test('runs a pod with bidirectional mounts, as storage drivers have, on its agent', async () => {
    const volumeMounts = [{ name: 'plugins', mountPath: '/plugins', mountPropagation: 'Bidirectional' }]
    const spec = {
      nodeName: AGENT,
      containers: [
        { name: 'driver', image: 'registry.k8s.io/pause:3.10', securityContext: { privileged: true }, volumeMounts },
      ],
      volumes: [{ name: 'plugins', hostPath: { path: '/var/lib/kubelet/plugins' } }],
    }
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'driver' }, spec })
    await lease.kubectl(['create', '-f', '-'], { input })
    await lease.kubectl(['wait', 'pod/driver', '--for=condition=Ready', '--timeout=5m'])
  })

  test('keeps its data and its nodes when its pods are replaced and get new addresses', async () => {
    await lease.kubectl(['create', 'namespace', 'mine'])
    // For the next test. Without an interface, no packet can be sent to this address.
    const template = { spec: { dnsConfig: { nameservers: ['fe80::53'] } } }
    await world.host('patch', `statefulset/${MEMBER}-agent`, `-p=${JSON.stringify({ spec: { template } })}`)
    await world.host('delete', 'pod', SERVER)
    await world.until('the nodes are back with the addresses of the new pods', async () => {
      const pods = await world.host(
        'get',
        'pods',
        `-l=kobe.kunobi.ninja/cluster=${MEMBER}`,
        '-o=jsonpath={.items[*].status.podIP}',
      )
      return (await nodes('status.addresses[0].address').catch(() => ['no answer'])).join(' ') === pods
    })
    expect(await nodes('metadata.name')).toEqual([AGENT, SERVER])
    await lease.kubectl(['get', 'namespace', 'mine'])
  })

  test("gives its pods the host's name servers even if one is link-local", async () => {
    await world.until('the agent has that name server', async () =>
      (await inPod(AGENT, 'cat', '/etc/resolv.conf').catch(String)).includes('fe80'),
    )
    const output = await inGuest('linked', 'cat /etc/resolv.conf', { dnsPolicy: 'Default' })
    expect(output).toContain(await addressOf('kube-dns', 'kube-system'))
    expect(output).toContain('fe80::53')
  })

  test('says why it cannot start on a host whose pods have only IPv6', async () => {
    const script = await world.host('get', `pod/${AGENT}`, '-o=jsonpath={.spec.containers[0].command[2]}')
    const start = inPod(AGENT, 'env', 'POD_IPS=fd00::1', 'sh', '-c', script, 'k3s', '--no-such-flag')
    await expect(start).rejects.toThrow(/^this pod has no IPv4 address, only fd00::1/m)
  })

  test('ends its lease when it comes back empty, and is gone only when its claim and its volume are', async () => {
    await world.host('delete', 'clusterpool', 'full', '--wait=false')
    await world.host('exec', SERVER, '--', 'rm', '-r', '/var/lib/rancher/k3s/server/db')
    await world.host('delete', 'pod', SERVER)
    await expect
      .poll(() => world.host('events', `--for=clusterlease/${lease.id}`), POLL)
      .toContain('came back as an empty cluster')
    await expect
      .poll(async () => [...(await world.objectsOf(MEMBER)).keys()], POLL)
      .toEqual([`Secret ${MEMBER}-kubeconfig`])
    expect(world.members('full', 'Recycling')[0]?.status?.creationManifest).toContainEqual(
      expect.objectContaining({ kind: 'PersistentVolume', name: DISK.name }),
    )
    await world.host('delete', 'persistentvolume', DISK.name)
    await world.until('the member is gone', () => world.members('full').length === 0)
  })
})
