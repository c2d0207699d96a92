import { createHash } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { K3S_DEFAULTS } from '../../../api/v1alpha1/backend-k3s.ts'
import type { ClusterTemplate } from '../../../api/v1alpha1/cluster-pool.ts'
import { canonicalJson } from '../../../base/canonical-json.ts'
import { FINGERPRINT_NAME, type Manifest } from '../../parts/render/manifest.ts'
import { k3sRenderer } from '../k3s-backend.ts'
import { ignoredSettings } from '../unsupported.ts'
import type { K3sInput } from './input.ts'
import { k3sWorkload } from './manifests.ts'

const cluster = (over: Partial<ClusterTemplate> = {}): ClusterTemplate => ({
  version: 'v1.31.3+k3s1',
  servers: 1,
  serverArgs: [],
  ...over,
})
const inputOf = (over: Partial<ClusterTemplate> = {}, rest: Partial<K3sInput> = {}): K3sInput => ({
  name: 'pool-ci-1',
  namespace: 'kobe-system',
  backend: { type: 'k3s' },
  cluster: cluster(over),
  ...rest,
})
const WITH_DATASTORE = {
  type: 'k3s' as const,
  datastore: { secretRef: 'pg', secretKey: 'url', goldenTemplates: false },
}

// biome-ignore lint/suspicious/noExplicitAny: manifests are looked into by path
function part(manifests: readonly Manifest[], kind: string): any {
  return manifests.find((manifest) => manifest.kind === kind)
}
const server = (over: Partial<ClusterTemplate> = {}, rest: Partial<K3sInput> = {}) =>
  part(k3sWorkload(inputOf(over, rest)), 'StatefulSet').spec
const pod = (over: Partial<ClusterTemplate> = {}, rest: Partial<K3sInput> = {}) => server(over, rest).template.spec
const agents = (over: Partial<ClusterTemplate> = {}, rest: Partial<K3sInput> = {}) =>
  part(k3sWorkload(inputOf({ agents: 1, ...over }, rest)).reverse(), 'StatefulSet').spec.template.spec
const args = (over: Partial<ClusterTemplate> = {}): string[] => pod(over).containers[0].args

describe('a k3s pool without gates', () => {
  it('waits for every server and agent as a node, for DNS, and for a token that works in the cluster', () => {
    const gates = (over: Partial<ClusterTemplate>) => k3sRenderer.defaultGates(cluster(over))
    expect(gates({})).toEqual([{ type: 'NodesReady', count: 1 }, { type: 'DNSHealthy' }, { type: 'InClusterToken' }])
    expect(gates({ servers: 3, agents: 2 })[0]).toEqual({ type: 'NodesReady', count: 5 })
  })
})

describe('the manifests of a k3s member', () => {
  it('put the network policy before any pod, and gain what the template asks for', () => {
    const names = (over: Partial<ClusterTemplate>) =>
      k3sWorkload(inputOf(over)).map(({ kind, metadata }) => `${kind} ${metadata.name}`)
    expect(names({})).toHaveLength(4)
    expect(names({ agents: 2, registryMirrors: { 'docker.io': ['https://mirror'] } })).toEqual([
      'NetworkPolicy pool-ci-1-isolation',
      'ConfigMap pool-ci-1-registries',
      'Service pool-ci-1-server',
      'PodDisruptionBudget pool-ci-1-server',
      'StatefulSet pool-ci-1-server',
      'StatefulSet pool-ci-1-agent',
    ])
  })

  it('give servers and agents the image, pull secrets and resources of the pool', () => {
    const k3s = { ...K3S_DEFAULTS, image: 'registry.example:5000/k3s', imagePullSecrets: [{ name: 'pull' }] }
    const rest = {
      backend: { type: 'k3s' as const, k3s },
      resources: { limits: { cpu: '2500m', memory: '1Gi' }, requests: { cpu: 1 } },
    }
    for (const spec of [pod({}, rest), agents({}, rest)]) {
      expect(spec.imagePullSecrets).toEqual([{ name: 'pull' }])
      expect(spec.containers[0]).toMatchObject({
        image: 'registry.example:5000/k3s:v1.31.3-k3s1',
        resources: { limits: rest.resources.limits, requests: { cpu: 1, memory: '1Gi' } },
        env: expect.arrayContaining([{ name: 'GOMAXPROCS', value: '2' }]),
      })
    }
  })

  it('keep the arguments of the user out of the start script', () => {
    const serverArgs = ['--node-label=a=b c; "d"']
    expect(pod({ serverArgs }).containers[0].command).toEqual(pod().containers[0].command)
  })

  it('belong to the instance, are labelled, and have distinct names by kind', () => {
    const owner = { apiVersion: 'kobe.kunobi.ninja/v1alpha1', kind: 'ClusterInstance', name: 'pool-ci-1', uid: 'u' }
    for (const { metadata } of k3sWorkload(inputOf({ agents: 1 }, { owner }))) {
      expect(metadata).toMatchObject({
        namespace: 'kobe-system',
        ownerReferences: [owner],
        labels: { 'app.kubernetes.io/managed-by': 'kobe-operator', 'kobe.kunobi.ninja/cluster': 'pool-ci-1' },
      })
    }
  })

  it('hold secret values in Secrets only, never on a command line', () => {
    const datastoreEndpoint = 'postgres://k3s:SECRET@db/k3s'
    const others = k3sWorkload(inputOf({ agents: 1 }, { backend: WITH_DATASTORE, datastoreEndpoint }))
    expect(JSON.stringify(others)).not.toContain('SECRET')
    expect(JSON.stringify(pod({}, { backend: WITH_DATASTORE }).containers[0].args)).not.toContain('datastore')
    expect(pod({}, { backend: WITH_DATASTORE }).containers[0].env).toContainEqual({
      name: 'K3S_DATASTORE_ENDPOINT',
      valueFrom: { secretKeyRef: { name: 'pool-ci-1-datastore', key: 'endpoint' } },
    })
  })

  it('give no pod a credential of the host cluster', () => {
    for (const spec of [pod(), agents()]) {
      expect(spec.automountServiceAccountToken).toBe(false)
      expect(spec).not.toHaveProperty('serviceAccountName')
    }
  })
})

describe('the server of a k3s member', () => {
  it.each([
    ['v1.31.3+k3s1', 'docker.io/rancher/k3s:v1.31.3-k3s1'],
    ['v1.31.3', 'docker.io/rancher/k3s:v1.31.3-k3s1'],
  ])('of version %s runs image %s', (version, image) => {
    expect(pod({ version }).containers[0].image).toBe(image)
  })

  it('answers for the names of its Service, in the domain of the host', () => {
    expect(args()).toEqual([
      '--token-file=/var/lib/kobe/token/token',
      '--tls-san=pool-ci-1-server.kobe-system.svc',
      '--tls-san=pool-ci-1-server.kobe-system.svc.cluster.local',
      '--write-kubeconfig-mode=600',
      '--service-cidr=10.243.0.0/20',
      '--cluster-cidr=10.248.0.0/20',
    ])
    expect(args({ clusterDomain: 'example.org' })[2]).toBe('--tls-san=pool-ci-1-server.kobe-system.svc.example.org')
  })

  it('takes taints before the arguments of the user', () => {
    const taints = [
      { key: 'a', value: 'b', effect: 'NoSchedule' as const },
      { key: 'c', effect: 'NoExecute' as const },
    ]
    expect(args({ taints, serverArgs: ['--disable=traefik'] }).filter((arg) => /taint|disable/.test(arg))).toEqual([
      '--node-taint=a=b:NoSchedule',
      '--node-taint=c=:NoExecute',
      '--disable=traefik',
    ])
  })

  it.each([
    [1, 0],
    [2, 1],
    [3, 2],
    [5, 4],
  ])('of %i keeps %s available', (servers, minAvailable) => {
    const budget = part(k3sWorkload(inputOf({ servers })), 'PodDisruptionBudget')
    expect(budget?.spec.minAvailable).toBe(minAvailable)
  })

  it.each([
    [undefined, undefined],
    [{ storageType: 'emptyDir' }, undefined],
    [{}, '10Gi'],
    [{ storageType: 'dynamic', storageRequestSize: '5Gi', storageClassName: 'fast' }, '5Gi'],
  ])('with persistence %j claims %s', (persistence, size) => {
    const spec = server(persistence === undefined ? {} : { persistence })
    expect(spec.volumeClaimTemplates?.[0].spec.resources.requests.storage).toBe(size)
    const inPod = spec.template.spec.volumes.some(({ name }: { name: string }) => name === 'data')
    expect(inPod).toBe(size === undefined)
  })

  it('is reached by a Service of the type that is asked for', () => {
    const service = part(k3sWorkload(inputOf({ expose: { exposeType: 'NodePort', nodePort: 30_001 } })), 'Service')
    expect(service.spec).toMatchObject({ type: 'NodePort', ports: [{ port: 6443, nodePort: 30_001 }] })
    expect(part(k3sWorkload(inputOf()), 'Service').spec.type).toBe('ClusterIP')
  })

  it('has a readiness probe only beside other servers, because an unready pod may always be evicted', () => {
    expect([1, 3].map((servers) => 'readinessProbe' in pod({ servers }).containers[0])).toEqual([false, true])
  })

  it('mounts a claim with image archives read-only, as do its agents', () => {
    const backend = { type: 'k3s' as const, k3s: { ...K3S_DEFAULTS, imageArchives: { claimName: 'airgap' } } }
    for (const { volumes } of [pod({}, { backend }), agents({}, { backend })]) {
      expect(volumes).toContainEqual({ name: 'images', persistentVolumeClaim: { claimName: 'airgap', readOnly: true } })
    }
  })

  it('leaves its storage uncapped if the user holds back more of it, which together could exceed the disk', () => {
    const script = (serverArgs: string[]) =>
      pod({ serverArgs }, { resources: { limits: { 'ephemeral-storage': '1Gi' } } }).containers[0].command[2]
    expect(script([])).toContain('ephemeral-storage=')
    expect(script(['--kubelet-arg=eviction-hard=nodefs.available<10%'])).not.toContain('ephemeral-storage=')
  })

  it('cannot be evicted while a lease would lose its data', () => {
    const leased = (over: Partial<ClusterTemplate>) =>
      part(k3sWorkload(inputOf(over, { leased: true })), 'PodDisruptionBudget').spec.minAvailable
    expect([leased({}), leased({ persistence: {} })]).toEqual([1, 0])
  })

  it('shares its mounts unless told not to, and never with the host', () => {
    const kubeletSharedMount = { server: true, agents: false, hostPathRoot: '/srv' }
    expect(JSON.stringify(pod({ kubeletSharedMount }))).toContain('make-rshared')
    expect(JSON.stringify(pod({ kubeletSharedMount }))).not.toContain('hostPath')
    expect(JSON.stringify(agents({ kubeletSharedMount }))).not.toContain('make-rshared')
  })

  it('mounts every volume it declares, and declares every volume it mounts', () => {
    const full = {
      kubeletSharedMount: { server: true, agents: true, hostPathRoot: '/srv' },
      registryMirrors: { a: ['b'] },
    }
    const spec = pod(full)
    const mounted = [...spec.containers].flatMap(({ volumeMounts }) =>
      volumeMounts.map(({ name }: { name: string }) => name),
    )
    expect(new Set(mounted)).toEqual(new Set(spec.volumes.map(({ name }: { name: string }) => name)))
  })
})

describe('the placement of a k3s member', () => {
  it('follows labels, expressions and tolerations', () => {
    const matchExpressions = [{ key: 'zone', operator: 'In' as const, values: ['a'] }]
    const node = { selector: { matchLabels: { pool: 'ci' }, matchExpressions }, tolerations: [{ key: 'ci' }] }
    expect(pod({ placement: { node } })).toMatchObject({
      nodeSelector: { 'kubernetes.io/os': 'linux', pool: 'ci' },
      tolerations: [{ key: 'ci' }],
      affinity: {
        nodeAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
        },
      },
    })
  })

  it.each([
    ['Required', 'requiredDuringSchedulingIgnoredDuringExecution'],
    ['Preferred', 'preferredDuringSchedulingIgnoredDuringExecution'],
  ] as const)('spread %s keeps members apart by %s', (strength, field) => {
    const spread = { strength, topologyKey: 'zone' }
    expect(Object.keys(pod({ placement: { interInstance: { spread } } }).affinity.podAntiAffinity)).toEqual([field])
  })

  it('SameHost runs agents on the node of their server', () => {
    const { affinity } = agents({ placement: { intraInstance: { mode: 'SameHost' } } })
    expect(affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].labelSelector.matchLabels).toEqual({
      'kobe.kunobi.ninja/cluster': 'pool-ci-1',
      'kobe.kunobi.ninja/role': 'server',
    })
  })
})

describe('the cgroups of a k3s member', () => {
  it.each([
    ['v1.34.9+k3s1', false],
    ['v1.35.0+k3s1', true],
    ['1.36.2', true],
    ['nightly', false],
  ])('version %s tells its kubelets to accept cgroup v1: %s', (version, isTold) => {
    for (const { containers } of [pod({ version }), agents({ version })])
      expect(containers[0].command[2].includes('--kubelet-arg=fail-cgroupv1=false')).toBe(isTold)
  })

  it.each([
    '--kubelet-arg=cgroups-per-qos=false --kubelet-arg=enforce-node-allocatable=',
    '--kubelet-arg cgroups-per-qos=False',
    '--disable=traefik --kubelet-arg=--cgroups-per-qos=0',
  ])('hold its pods despite %s, and the pool says so', (line) => {
    const serverArgs = line.split(' ')
    expect(args({ serverArgs }).at(-1)).toBe('--kubelet-arg=cgroups-per-qos=true')
    expect(ignoredSettings(inputOf({ serverArgs }))).toEqual([expect.stringContaining('cgroups-per-qos=false')])
  })

  it.each<[Partial<ClusterTemplate>, boolean, string]>([
    [{ version: 'v1.34.9+k3s1' }, false, 'e6f796f5bd2dcc50'],
    [{ serverArgs: ['--kubelet-arg=cgroups-per-qos=true'] }, false, '2a88c817f51043f9'],
    [{ version: 'v1.35.0+k3s1' }, true, '90e85403c8df6e19'],
    [{ serverArgs: ['--kubelet-arg=cgroups-per-qos=false'] }, true, 'bf426e8fad5b4d3f'],
  ])('a pool with %j that Kobe 0.5 has built rolls: %s', (over, rolls, stored) => {
    const text = canonicalJson(k3sRenderer.fingerprint({ type: 'k3s' }, cluster(over)))
    expect(createHash('sha256').update(text).digest('hex').startsWith(stored)).toBe(!rolls)
  })
})

describe('the fingerprint of a k3s pool', () => {
  it('is the workload of placeholder names, without Secrets', () => {
    const text = JSON.stringify(k3sRenderer.fingerprint({ type: 'k3s' }, cluster({ agents: 1 })))
    expect(text).toContain(`"name":"${FINGERPRINT_NAME}-server"`)
    expect(text).not.toContain('"kind":"Secret"')
  })

  it.each<[string, Partial<ClusterTemplate>]>([
    ['version', { version: 'v1.31.4+k3s1' }],
    ['agents', { agents: 1 }],
    ['mirrors', { registryMirrors: { 'docker.io': ['https://mirror'] } }],
    ['expose', { expose: { exposeType: 'NodePort' } }],
    ['persistence', { persistence: {} }],
  ])('changes with %s', (_what, over) => {
    const print = (template: ClusterTemplate) => JSON.stringify(k3sRenderer.fingerprint({ type: 'k3s' }, template))
    expect(print(cluster(over))).not.toBe(print(cluster()))
  })

  it('is pinned: a change of it rolls every pool of this backend, so it has to be meant', () => {
    const template = { version: '1.32', servers: 1, serverArgs: [] }
    const text = canonicalJson(k3sRenderer.fingerprint({ type: 'k3s' }, template))
    expect(createHash('sha256').update(text).digest('hex').slice(0, 16)).toBe('6a7ffa5a7d2e9864')
  })

  it('is pinned for a template that uses every part', () => {
    const taints = [{ key: 'a', effect: 'NoSchedule' as const }]
    const full = { servers: 3, persistence: {}, registryMirrors: { 'docker.io': ['https://mirror'] } }
    const prints = [{ ...full, agents: 2 }, { taints }].map((over) =>
      k3sRenderer.fingerprint(WITH_DATASTORE, cluster(over)),
    )
    expect(createHash('sha256').update(canonicalJson(prints)).digest('hex').slice(0, 16)).toBe('eff387265e12f938')
  })
})
