/**
 * Migrates embedded pools that were created before `spec.backend.embedded.workloads` existed. They ran no workloads,
 * and their users rely on that. Where the default is `simulated`, this sets those pools and their members to `none`.
 *
 * Only the old CRD shows that the objects are that old, but it cannot store the field. So the objects are annotated
 * first, then the CRDs are updated, and then the field is set. After a crash between any two writes, the next start
 * continues.
 */
import { CUSTOM_RESOURCE_DEFINITIONS } from '../api/builtin/extensions.ts'
import type { KubeObject, ResourceType } from '../api/resource.ts'
import type { ClusterInstance } from '../api/v1alpha1/cluster-instance.ts'
import type { Backend } from '../api/v1alpha1/cluster-pool.ts'
import { Annotation } from '../api/v1alpha1/labels.ts'
import { CLUSTER_INSTANCES, CLUSTER_POOLS } from '../api/v1alpha1/resources.ts'
import { isRecord } from '../base/is-record.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { refOf } from '../kube/client/request-path.ts'
import { isKubeError } from '../kube/errors.ts'
import { fenceOf } from '../kube/fenced-patch.ts'
import { getIfPresent } from '../kube/get-if-present.ts'
import type { Log } from '../kube/log.ts'

interface MigrationContext {
  readonly client: KubeClient
  readonly namespace: string
  readonly log: Log
}

const NONE = { backend: { embedded: { workloads: 'none' } } }

/**
 * Updates the CRDs and sets `workloads: none` on old embedded pools and their members.
 * IMPORTANT: this must finish before the caches and controllers start, or those members would start with simulated
 * nodes.
 */
export async function keepWorkloadsOff(context: MigrationContext, installCrds: () => Promise<void>): Promise<void> {
  if (await predatesWorkloads(context.client)) await retryConflicts(() => markPending(context))
  await installCrds()
  await retryConflicts(() => finishPending(context))
}

async function predatesWorkloads(client: KubeClient): Promise<boolean> {
  const name = `${CLUSTER_POOLS.plural}.${CLUSTER_POOLS.group}`
  const crd = await getIfPresent(client, CUSTOM_RESOURCE_DEFINITIONS, { name }).catch((error: unknown) => {
    // The embedded host returns this error if the stored CRD is corrupt. It has already reported that, and installing the CRD repairs it.
    if (isKubeError(error, 'ServerError') && error.details.kind === CUSTOM_RESOURCE_DEFINITIONS.plural) return undefined
    throw error
  })
  const field = (schema: unknown, key: string): unknown =>
    isRecord(schema) && isRecord(schema['properties']) ? schema['properties'][key] : undefined
  const embedded = ['spec', 'backend', 'embedded'].reduce(field, crd?.spec.versions[0]?.schema.openAPIV3Schema)
  return embedded !== undefined && field(embedded, 'workloads') === undefined
}

async function markPending({ client, namespace }: MigrationContext): Promise<void> {
  for (const pool of (await client.list(CLUSTER_POOLS, { namespace })).items) {
    if (usesDefault(pool.spec.backend)) await mark(client, CLUSTER_POOLS, pool, { stage: 'pending' })
  }
  for (const instance of (await client.list(CLUSTER_INSTANCES, { namespace })).items) {
    const { backend = instance.spec.backend, cluster = instance.spec.cluster } = instance.status?.createdWith ?? {}
    if (cluster !== undefined && usesDefault(backend))
      await mark(client, CLUSTER_INSTANCES, instance, { stage: 'pending' })
  }
}

async function finishPending({ client, namespace, log }: MigrationContext): Promise<void> {
  for (const instance of (await client.list(CLUSTER_INSTANCES, { namespace })).items.filter(isPending)) {
    await finishInstance(client, instance)
  }
  for (const pool of (await client.list(CLUSTER_POOLS, { namespace })).items.filter(isPending)) {
    await mark(client, CLUSTER_POOLS, pool, { stage: 'done', spec: usesDefault(pool.spec.backend) ? NONE : {} })
    log.info({ pool: pool.metadata.name }, 'kept workloads off in a pool from before they were simulated')
  }
}

/** Sets `workloads: none` on an instance: in the status for a pool's member, and in the spec for a standalone instance. */
async function finishInstance(client: KubeClient, instance: ClusterInstance): Promise<void> {
  if (instance.status?.createdWith?.backend === undefined) {
    return await mark(client, CLUSTER_INSTANCES, instance, { stage: 'done', spec: NONE })
  }
  const body = { metadata: fenceOf(instance), status: { createdWith: NONE } }
  const patched = await client.patch(
    CLUSTER_INSTANCES,
    refOf(instance),
    { type: 'merge', body },
    { subresource: 'status' },
  )
  await mark(client, CLUSTER_INSTANCES, patched, { stage: 'done' })
}

const usesDefault = (backend: Backend | undefined): boolean =>
  backend?.type === 'embedded' && (backend.embedded?.workloads ?? backend.embedded?.nodes) === undefined

const isPending = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[Annotation.workloadsMigration] === 'pending'

async function mark(
  client: KubeClient,
  type: ResourceType,
  object: KubeObject,
  { stage, spec = {} }: { readonly stage: 'pending' | 'done'; readonly spec?: object },
): Promise<void> {
  const metadata = { ...fenceOf(object), annotations: { [Annotation.workloadsMigration]: stage } }
  await client.patch(type, refOf(object), { type: 'merge', body: { metadata, spec } })
}

const MAX_ATTEMPTS = 10

async function retryConflicts(pass: () => Promise<void>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await pass()
    } catch (error) {
      if (attempt === MAX_ATTEMPTS || !isKubeError(error, 'Conflict', 'NotFound')) throw error
    }
  }
}
