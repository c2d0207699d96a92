import { describe, expect, it } from 'vitest'
import type { ClusterPool, PoolSpec } from '../../api/v1alpha1/cluster-pool.ts'
import { withClusterPoolDefaults } from '../../api/v1alpha1/defaults.ts'
import { canonicalJson } from '../../base/canonical-json.ts'
import { sha256Hex } from '../../base/sha256.ts'
import { specHash, specHashInputs, specHashText } from '../../core/pool/spec-hash.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { systemClock } from '../../kube/clock.ts'
import { silentLog } from '../../kube/log.ts'
import { newAuthorities } from './credentials.ts'
import { PLACEHOLDER_FACTS, type VkobeInput } from './render/input.ts'
import { serverStatefulSet, syncerConfigMap } from './render/server.ts'
import { createVkobeBackend } from './vkobe-backend.ts'

interface Container {
  readonly name: string
  readonly image: string
  readonly command?: string[]
  readonly volumeMounts: { name: string }[]
}

interface PodSpec {
  readonly initContainers: Container[]
  readonly containers: Container[]
  readonly volumes: { name: string; secret?: { items?: { key: string }[] } }[]
}

const backendWith = (syncImage?: string) =>
  createVkobeBackend({ client: {} as KubeClient, inCluster: true, clock: systemClock, log: silentLog, syncImage })
const backend = backendWith('kobe:1')

/** As an API server stores it. */
function template(vkobe?: object, cluster: object = {}): PoolSpec & { name: string } {
  const spec = {
    backend: { type: 'vkobe' as const, ...(vkobe && { vkobe }) },
    cluster: { version: '1.34', ...cluster },
  }
  return { name: 'pool-a-1', ...withClusterPoolDefaults({ metadata: { name: 'a' }, spec }).spec }
}

const inputOf = (spec: ReturnType<typeof template>): VkobeInput => ({
  ...PLACEHOLDER_FACTS,
  ...spec,
  namespace: 'ns',
  uid: 'uid',
})

function podOf(spec: ReturnType<typeof template>): { all: Container[] } & PodSpec {
  const pod = (serverStatefulSet(inputOf(spec)).spec as { template: { spec: PodSpec } }).template.spec
  return { ...pod, all: [...pod.initContainers, ...pod.containers] }
}

describe('the version of a member', () => {
  it.each([
    [undefined, '1.33', 'v1.33.4'],
    [{}, 'v1.34.1+k3s1', 'v1.34.1'],
    [{ version: '1.33' }, '1.34', 'v1.33.4'],
    [{ version: '1.32' }, '1.34', 'v1.34.3'],
    [{ version: 'v1.32' }, '1.34', 'v1.32.10'],
    [{}, 'v1.99.0-rc.1', 'v1.99.0-rc.1'],
  ])('with the block %j and cluster.version %s is %s', (vkobe, version, tag) => {
    expect(podOf(template(vkobe, { version })).all.map(({ image }) => image)).toContain(
      `registry.k8s.io/kube-apiserver:${tag}`,
    )
  })
})

describe('the controllers of a member', () => {
  const controllers = (vkobe: object): string[] =>
    podOf(template(vkobe)).all.flatMap(({ command = [] }) =>
      command.flatMap((flag) => flag.split('--controllers=')[1]?.split(',') ?? []),
    )

  it('are all of them with the stored default list', () => {
    expect(controllers({ kcm: {} })).toEqual(controllers({}))
    expect(controllers({})).toContain('*')
  })

  it('include what pods need, and never what the syncer replaces', () => {
    const listed = controllers({ kcm: { controllers: ['nodelifecycle', 'job'] } })
    expect(listed).toEqual(expect.arrayContaining(['job', 'root-ca-cert-publisher']))
    expect(listed).not.toContain('*')
    expect(listed.find((name) => name.endsWith('nodelifecycle'))).toBe('-nodelifecycle')
  })
})

describe('credentials', () => {
  const pod = podOf(template())

  it('of the host reach only the syncer', () => {
    const holders = pod.all.filter(({ volumeMounts }) => volumeMounts.some(({ name }) => name === 'host-token'))
    expect(holders.map(({ name }) => name)).toEqual(['syncer'])
  })

  it('of pods can be verified with keys from an address that the certificate names', () => {
    const input = { ...inputOf(template()), forFingerprint: false }
    const flag = '--service-account-jwks-uri=https://kubernetes.default.svc.cluster.local/openid/v1/jwks'
    expect(JSON.stringify(serverStatefulSet(input))).toContain(flag)
  })

  it('that are mounted exist, and those of the admin are not mounted', async () => {
    const mounted = pod.volumes.flatMap(({ secret }) => secret?.items ?? []).map(({ key }) => key)
    const made = Object.keys(await newAuthorities(inputOf(template())))
    expect(new Set(mounted)).toEqual(new Set(made.filter((key) => !key.startsWith('admin.'))))
  })
})

describe('settings', () => {
  it.each([
    [{}, { version: '1.99' }, 'spec.cluster.version'],
    [{ version: 'latest' }, {}, 'spec.backend.vkobe.version'],
    [{}, { servers: 3 }, 'spec.cluster.servers'],
    [{ proxyPort: 9090 }, {}, 'spec.backend.vkobe.metricsPort'],
    [{ proxyPort: 9444, metricsApi: true }, {}, 'spec.backend.vkobe.proxyPort'],
    [{ ingress: { domain: 'example.test' } }, {}, 'spec.backend.vkobe.ingress'],
    [{ ingress: { domain: 'example.test', className: 'c' } }, {}, 'spec.backend.vkobe.ingress.allowFrom'],
    [{ dataStoreRef: { name: 's' } }, { persistence: {} }, 'spec.cluster.persistence'],
  ])('%j with %j is refused at %s', (vkobe, cluster, path) => {
    expect(backend.unsupported?.(template(vkobe, cluster)).map((setting) => setting.path)).toEqual([path])
  })

  it('without an image for the syncer say how to enable the backend', () => {
    expect(backendWith().unsupported?.(template())[0]?.what).toContain('vkobe.enabled')
  })

  it('without effect are named, and the defaults are not', () => {
    expect(backend.ignoredSettings?.(template({}, { agents: 0 }))).toEqual([])
    expect(backend.ignoredSettings?.(template({ syncers: ['pods'] }, { agents: 2 }))).toHaveLength(2)
  })

  it('name a version that counts as unset, and removing it rolls no pool', () => {
    const [stored, bare] = [template({ version: '1.32' }), template({})]
    expect(backend.ignoredSettings?.(stored)).toEqual([expect.stringContaining('members run 1.34')])
    const hashed = (spec: PoolSpec) =>
      specHashText(
        specHashInputs({
          pool: { spec } as ClusterPool,
          operator: {},
          bootstraps: [],
          fingerprint: backend.fingerprint(spec.backend, spec.cluster),
        }),
      )
    expect(hashed(bare)).toBe(hashed(stored))
  })

  it('give the same fingerprint with defaults spelled out, and with any image of the syncer', () => {
    const [bare, spelled] = [template(), template({ kcm: {} })]
    expect(canonicalJson(backendWith('kobe:2').fingerprint(spelled.backend, spelled.cluster))).toBe(
      canonicalJson(backend.fingerprint(bare.backend, bare.cluster)),
    )
  })
})

it.each([
  [{}, 'kobe:1'],
  [{ imagePullSecrets: [{ name: 'registry' }] }, undefined],
  [{ imagePullSecrets: [{ name: 'registry' }], guests: { hostsImage: 'shell' } }, 'shell'],
])('with %j, the hosts files of pods are written by %s', (vkobe, image) => {
  const config = syncerConfigMap({ ...inputOf(template(vkobe)), hostsImage: 'kobe:1' })
  expect(/"hostsImage\\":\\"([^\\]+)/.exec(JSON.stringify(config))?.[1]).toBe(image)
})

describe('the spec hash of a released pool', () => {
  const egress = { allowEgress: [{ cidr: '10.1.0.0/16', ports: [53] }], allowControlPlaneEgress: [{ ports: [53] }] }
  it.each([
    ['f4f9e0c095a6f0c0', template()],
    ['8d2f4dd5d3ff01f8', template({ controlPlane: 'embedded' }, { version: '1.36' })],
    ['31efffe6ea02fb0b', template({ quota: { 'services.loadbalancers': 2 }, ...egress }, { persistence: {} })],
  ])('is still %s', (hash, { name, ...spec }) => {
    const pool = { metadata: { name, uid: 'uid' }, spec } as ClusterPool
    const fingerprint = backend.fingerprint(spec.backend, spec.cluster)
    const inputs = specHashInputs({ pool, operator: { kobeSyncImage: 'kobe:1' }, bootstraps: [], fingerprint })
    expect(specHash(inputs, sha256Hex)).toBe(hash)
  })
})

it("an image of one architecture writes hosts files only if the guest's pods run on no other", () => {
  const hasImage = (nodeSelector: object) => {
    const input = { ...inputOf(template({ guests: { nodeSelector } })), hostsImage: 'kobe:1', syncArch: 'arm64' }
    return JSON.stringify(syncerConfigMap(input)).includes('hostsImage')
  }
  expect([hasImage({}), hasImage({ 'kubernetes.io/arch': 'arm64' })]).toEqual([false, true])
})

describe('the embedded control plane', () => {
  const embedded = (vkobe: object = {}, cluster: object = {}) =>
    template({ controlPlane: 'embedded', ...vkobe }, { version: '1.36', ...cluster })

  it("is one container of the syncer's image, without the keys of the admin and of etcd", () => {
    const { all, volumes } = podOf(embedded())
    expect(all).toMatchObject([{ name: 'control-plane', image: PLACEHOLDER_FACTS.syncImage }])
    const keys = volumes.flatMap(({ secret }) => secret?.items ?? []).map(({ key }) => key)
    expect(keys).toContain('sa.key')
    expect(keys.filter((key) => /^(admin|etcd)/.test(key))).toEqual([])
  })

  it('waits for the disk only on a claim', () => {
    const isDurable = (cluster: object): boolean =>
      JSON.stringify(syncerConfigMap(inputOf(embedded({}, cluster)))).includes('"durable\\":true')
    expect([isDurable({}), isDurable({ persistence: {} })]).toEqual([false, true])
  })

  it.each([
    [{ kcm: {} }, { version: 'v1.36.3', persistence: {} }, []],
    [{}, { version: '1.34' }, ['spec.cluster.version']],
    [{ version: 'v1.36.1' }, {}, ['spec.backend.vkobe.version']],
    [{ dataStoreRef: { name: 's' } }, {}, ['spec.backend.vkobe.dataStoreRef']],
    [{}, { serverArgs: ['--v=2'] }, ['spec.cluster.serverArgs']],
    [{ kcm: { controllers: ['job'] } }, {}, ['spec.backend.vkobe.kcm.controllers']],
  ])('with %j and %j refuses %j', (vkobe, cluster, paths) => {
    expect(backend.unsupported?.(embedded(vkobe, cluster)).map(({ path }) => path)).toEqual(paths)
  })

  it('names the settings that only upstream needs', () => {
    const ignored = backend.ignoredSettings?.(embedded({ imageRepository: 'mirror.test', serviceCidr: '192.0.2.0/24' }))
    expect(ignored).toEqual([expect.stringContaining('imageRepository')])
  })

  it('rolls a pool, and naming the default does not', () => {
    const hashOf = ({ name, ...spec }: ReturnType<typeof template>): string => {
      const fingerprint = backend.fingerprint(spec.backend, spec.cluster)
      const pool = { metadata: { name, uid: 'uid' }, spec } as ClusterPool
      return specHashText(specHashInputs({ pool, operator: {}, bootstraps: [], fingerprint }))
    }
    const plain = hashOf(template({}, { version: '1.36' }))
    expect(hashOf(embedded({ controlPlane: 'upstream' }))).toBe(plain)
    expect(hashOf(embedded({ controlPlane: 'upstream', metricsApi: false }))).toBe(plain)
    expect(hashOf(embedded())).not.toBe(plain)
  })
})
