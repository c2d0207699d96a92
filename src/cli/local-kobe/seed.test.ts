import { expect, it } from 'vitest'
import { createMemoryKube } from '../../../test/support/fakes/memory-kube.ts'
import { CLUSTER_VERBS } from '../../api/v1alpha1/access-policy.ts'
import { ACCESS_POLICIES, CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import { KubeError } from '../../kube/errors.ts'

import { ensureFirstPool, ensureLocalAdmin, ensureNamespace, FIRST_POOL, firstPool, firstPoolName } from './seed.ts'

const NAMESPACE = 'kobe-system'
const ref = { name: 'local-admin', namespace: NAMESPACE }
const ALL = [{ names: ['*'], verbs: [...CLUSTER_VERBS] }]

it('needs the right to create the namespace only if it is missing', async () => {
  const kube = createMemoryKube()
  await ensureNamespace(kube, NAMESPACE)
  kube.beforeCall = ({ verb }) => {
    if (verb === 'create') throw new KubeError('Forbidden', 'cannot create namespaces')
  }
  await ensureNamespace(kube, NAMESPACE)
  await expect(ensureNamespace(kube, 'other')).rejects.toThrow('cannot create namespaces')
})

it('lets the local admin do everything, and keeps its token over restarts', async () => {
  const kube = createMemoryKube()
  const token = await ensureLocalAdmin(kube, NAMESPACE)
  expect((await kube.get(ACCESS_POLICIES, ref)).spec.rules).toMatchObject([{ pools: ['*'], clusters: ALL }])
  expect(await ensureLocalAdmin(kube, NAMESPACE)).toBe(token)
})

it('adds cluster permissions to an older policy, and keeps explicit ones', async () => {
  const kube = createMemoryKube()
  await ensureLocalAdmin(kube, NAMESPACE)
  const rule = { pools: ['ci-*'], maxTtl: '1h', maxConcurrentLeases: 3, maxExtensions: 2 }
  const write = (rules: object[]) => kube.patch(ACCESS_POLICIES, ref, { type: 'merge', body: { spec: { rules } } })
  await write([rule])
  await ensureLocalAdmin(kube, NAMESPACE)
  expect((await kube.get(ACCESS_POLICIES, ref)).spec.rules).toEqual([
    {
      ...rule,
      leases: ['view', 'extend', 'release'],
      quarantine: ['view', 'retry', 'release'],
      upgrades: ['pause', 'resume', 'restart', 'undo'],
      clusters: ALL,
    },
  ])
  await write([{ ...rule, leases: [], quarantine: [], upgrades: [], clusters: [] }])
  await ensureLocalAdmin(kube, NAMESPACE)
  expect((await kube.get(ACCESS_POLICIES, ref)).spec.rules).toEqual([
    { ...rule, leases: [], quarantine: [], upgrades: [], clusters: [] },
  ])
})

const POOL_OPTIONS = { namespace: NAMESPACE, storage: 'sqlite', version: 'v1.36.0' } as const
const poolRef = { name: FIRST_POOL, namespace: NAMESPACE }

it.each([
  [{}, true],
  [{ strict: false }, undefined],
  [{ containers: true }, undefined],
] as const)('with %j, a new first pool has strict: %s', async (choice, strict) => {
  const kube = createMemoryKube()
  const options: Parameters<typeof firstPool>[0] = { ...POOL_OPTIONS, ...choice }
  await ensureFirstPool(kube, options)
  const { spec } = await kube.get(CLUSTER_POOLS, { name: firstPoolName(options), namespace: NAMESPACE })
  expect(spec.backend.embedded?.strict).toBe(strict)
})

it('does not make an existing first pool strict', async () => {
  const kube = createMemoryKube()
  const stored = await kube.create(CLUSTER_POOLS, firstPool({ ...POOL_OPTIONS, strict: false }))
  await ensureFirstPool(kube, POOL_OPTIONS)
  expect(await kube.get(CLUSTER_POOLS, poolRef)).toEqual(stored)
})
