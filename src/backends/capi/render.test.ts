import { describe, expect, it } from 'vitest'
import type { CapiSettings } from '../../api/v1alpha1/backend-capi.ts'
import { kubeconfigSecretName } from '../../api/v1alpha1/labels.ts'
import { instanceOfKubeconfig, kubeconfigNameOf, renderCluster, renderProviderObjects } from './render.ts'
import { ignoredSettings, unsupportedInPool, unsupportedSettings } from './unsupported.ts'

const INFRASTRUCTURE = { infrastructureApiVersion: 'infrastructure.cluster.x-k8s.io/v1beta1', infrastructureKind: 'A' }
const CONTROL_PLANE = { controlPlaneApiVersion: 'controlplane.cluster.x-k8s.io/v1beta2', controlPlaneKind: 'B' }

const input = (capi: CapiSettings, cluster: object = {}) => ({
  name: 'm',
  namespace: 'n',
  backend: { type: 'capi' as const, capi },
  cluster: { version: 'v1.34.0', servers: 1, serverArgs: [], ...cluster },
})

describe('the objects of a member', () => {
  it('name the class as each API version does, and have no empty lists', () => {
    const member = input({ topology: { class: 'c', classNamespace: 'x', workers: [], variables: {} } })
    const version = 'v1.34.0'
    expect(renderCluster(member, 'v1beta2').spec).toEqual({
      topology: { classRef: { name: 'c', namespace: 'x' }, version },
    })
    expect(renderCluster(member, 'v1beta1').spec).toEqual({ topology: { class: 'c', classNamespace: 'x', version } })
    expect(renderProviderObjects(member)).toEqual([])
  })

  it("name the class in the pool's namespace if they have their own, whose name is valid for the longest member", () => {
    const member = { ...input({ topology: { class: 'c' }, namespacePerMember: true }), name: `a.${'b'.repeat(56)}` }
    const { metadata, spec } = renderCluster({ ...member, uid: '1' }, 'v1beta2')
    expect(spec.topology?.classRef).toEqual({ name: 'c', namespace: 'n' })
    expect(metadata.namespace).toMatch(/^kobe-capi-[a-z0-9-]{53}$/)
    expect(renderCluster({ ...member, uid: '2' }, 'v1beta2').metadata.namespace).not.toBe(metadata.namespace)
  })

  it('refer to a provider by group in v1beta2, and by version in v1beta1', () => {
    const referenceIn = (version: 'v1beta1' | 'v1beta2') => renderCluster(input(INFRASTRUCTURE), version).spec
    const object = { kind: 'A', name: 'm-capi' }
    expect(referenceIn('v1beta2')).toEqual({
      infrastructureRef: { ...object, apiGroup: 'infrastructure.cluster.x-k8s.io' },
    })
    expect(referenceIn('v1beta1')).toEqual({
      infrastructureRef: { ...object, apiVersion: INFRASTRUCTURE.infrastructureApiVersion },
    })
  })

  it('list variables by name, so that their order in the pool does not change the spec hash', () => {
    const { spec } = renderCluster(
      input({ topology: { class: 'c', variables: { b: { deep: 1 }, a: false } } }, { servers: 3 }),
      'v1beta2',
    )
    expect(spec.topology?.variables).toEqual([
      { name: 'a', value: false },
      { name: 'b', value: { deep: 1 } },
    ])
    expect(spec.topology?.controlPlane).toEqual({ replicas: 3 })
  })

  it('give the control plane the version and servers of the pool, unless its spec has its own', () => {
    const specOf = (controlPlaneSpec = {}) =>
      renderProviderObjects(input({ ...INFRASTRUCTURE, ...CONTROL_PLANE, controlPlaneSpec }, { servers: 3 }))[1]?.spec
    expect(specOf()).toEqual({ version: 'v1.34.0', replicas: 3 })
    expect(specOf({ version: 'v1.33', replicas: 5 })).toEqual({ version: 'v1.33', replicas: 5 })
  })

  it('are one object if both roles name the same kind', () => {
    const both = { controlPlaneApiVersion: INFRASTRUCTURE.infrastructureApiVersion, controlPlaneKind: 'A' }
    const member = input({ ...INFRASTRUCTURE, ...both, infrastructureSpec: { a: 1 }, controlPlaneSpec: { b: 2 } })
    expect(renderProviderObjects(member).map(({ spec }) => spec)).toEqual([{ version: 'v1.34.0', a: 1, b: 2 }])
    const { infrastructureRef, controlPlaneRef } = renderCluster(member, 'v1beta2').spec
    expect(controlPlaneRef).toEqual(infrastructureRef)
  })

  it("keep Cluster API's kubeconfig apart from the one that Kobe publishes", () => {
    expect(kubeconfigNameOf('m')).not.toBe(kubeconfigSecretName('m'))
    expect([kubeconfigNameOf('m'), 'm-capi-ca'].map(instanceOfKubeconfig)).toEqual(['m', undefined])
  })
})

describe('settings', () => {
  it.each([
    'kobe.kunobi.ninja/v1alpha1',
    'v1',
    'infrastructure.cluster.x-k8s.io',
    'infrastructure.cluster.x-k8s.io/../v1',
  ])('refuse objects of %s', (infrastructureApiVersion) => {
    const refused = unsupportedSettings(input({ ...INFRASTRUCTURE, infrastructureApiVersion }))
    expect(refused.map(({ path }) => path)).toEqual(['spec.backend.capi.infrastructureApiVersion'])
  })

  it('refuse a name that makes that of the Cluster longer than a label', () => {
    const refused = (length: number) => unsupportedSettings({ ...input(INFRASTRUCTURE), name: 'a'.repeat(length) })
    expect(refused(58)).toEqual([])
    expect(refused(60)).toEqual([{ path: 'metadata.name', what: 'a name this long; it must be 2 shorter' }])
  })

  it("refuse new members whose pods would run beside Kobe's Secrets, unless the pool has chosen", () => {
    const vcluster = { ...INFRASTRUCTURE, infrastructureKind: 'VCluster' }
    expect(unsupportedInPool(input(vcluster))).toMatchObject([{ what: expect.stringContaining('namespacePerMember') }])
    expect(unsupportedSettings(input(vcluster))).toEqual([])
    for (const namespacePerMember of [true, false])
      expect(unsupportedInPool(input({ ...vcluster, namespacePerMember }))).toEqual([])
  })

  it('name what has no effect', () => {
    expect(ignoredSettings(input({ topology: { class: 'c' } }, { servers: 3 }))).toEqual([])
    expect(ignoredSettings(input(INFRASTRUCTURE, { servers: 3, agents: 2 }))).toEqual([
      'backend capi ignores spec.cluster.servers, spec.cluster.agents; use spec.backend.capi instead',
    ])
  })
})
