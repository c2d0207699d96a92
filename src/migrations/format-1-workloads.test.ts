import { expect, test } from 'vitest'
import { createMemoryKube } from '../../test/support/fakes/memory-kube.ts'
import { CUSTOM_RESOURCE_DEFINITIONS } from '../api/builtin/extensions.ts'
import type { Backend } from '../api/v1alpha1/cluster-pool.ts'
import { withClusterPoolDefaults } from '../api/v1alpha1/defaults.ts'
import { CLUSTER_POOLS } from '../api/v1alpha1/resources.ts'
import { silentLog } from '../kube/log.ts'
import { keepWorkloadsOff } from './format-1-workloads.ts'

const namespace = 'kobe-system'
const name = 'clusterpools.kobe.kunobi.ninja'

function crdSpec(embedded: object) {
  const openAPIV3Schema = ['spec', 'backend', 'embedded'].reduceRight<Record<string, unknown>>(
    (inner, key) => ({ properties: { [key]: inner } }),
    { properties: embedded },
  )
  const names = { plural: 'clusterpools', singular: 'clusterpool', kind: 'ClusterPool', listKind: 'ClusterPoolList' }
  const versions = [{ name: 'v1alpha1', served: true, storage: true, schema: { openAPIV3Schema } }]
  return { group: CLUSTER_POOLS.group, scope: 'Namespaced' as const, names, versions }
}

test('resumes after a crash that followed the CRD update, and migrates only old embedded pools, once', async () => {
  const client = createMemoryKube()
  const context = { client, namespace, log: silentLog }
  const createPool = (name: string, type: Backend['type']) =>
    client.create(
      CLUSTER_POOLS,
      withClusterPoolDefaults({
        metadata: { name, namespace },
        spec: { backend: { type }, cluster: { version: 'v1.36.0' } },
      }),
    )
  const settings = async () =>
    Object.fromEntries(
      (await client.list(CLUSTER_POOLS)).items.map(({ metadata, spec }) => [
        metadata.name,
        spec.backend.embedded?.workloads,
      ]),
    )
  await client.create(CUSTOM_RESOURCE_DEFINITIONS, { metadata: { name }, spec: crdSpec({}) })
  await createPool('old', 'embedded')
  await createPool('k3s', 'k3s')
  const crash = async (): Promise<void> => {
    await client.patch(
      CUSTOM_RESOURCE_DEFINITIONS,
      { name },
      { type: 'merge', body: { spec: crdSpec({ workloads: {} }) } },
    )
    throw new Error('crash')
  }
  await expect(keepWorkloadsOff(context, crash)).rejects.toThrow('crash')
  await createPool('new', 'embedded')
  await keepWorkloadsOff(context, async () => undefined)
  expect(await settings()).toEqual({ old: 'none' })

  const body = { spec: { backend: { embedded: { workloads: null } } } }
  await client.patch(CLUSTER_POOLS, { name: 'old', namespace }, { type: 'merge', body })
  await keepWorkloadsOff(context, async () => undefined)
  expect(await settings()).toEqual({})
})
