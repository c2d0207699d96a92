/**
 * Serves `POST /v1/pool-diff`, which previews whether applying manifests would replace a pool's members. It stores,
 * downloads and runs nothing.
 */
import { isDeepStrictEqual } from 'node:util'
import type { FastifyInstance } from 'fastify'
import { appliedSpec } from '../../../api/last-applied.ts'
import { parseObject } from '../../../api/parse.ts'
import type { KubeObject } from '../../../api/resource.ts'
import type { BootstrapConfig } from '../../../api/v1alpha1/bootstrap-config.ts'
import type { ClusterPool, PoolSpec } from '../../../api/v1alpha1/cluster-pool.ts'
import type { KindTypes } from '../../../api/v1alpha1/kinds.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { BOOTSTRAP_CONFIGS, CLUSTER_POOLS } from '../../../api/v1alpha1/resources.ts'
import { isRecord } from '../../../base/is-record.ts'
import { someOf } from '../../../base/some-of.ts'
import type { AppliedRule } from '../../../core/access/rule.ts'
import { isAdministrator, mayUsePool } from '../../../core/access/rule.ts'
import { previewEdit } from '../../../core/pool/revisions/preview.ts'
import { differences } from '../../../core/pool/spec-hash.ts'
import { refOf } from '../../../kube/client/request-path.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { mergeDiff } from '../../../kube/merge-diff.ts'
import type { HttpDeps } from '../../deps.ts'
import { ApiError } from '../../errors.ts'
import { routeSchemas } from '../../server/openapi.ts'
import { OBJECT_NAME } from '../../server/read-object.ts'
import type { RouteDeps } from '../../server/route-deps.ts'
import { keptFieldsNotes, rollingFields } from '../kept-fields.ts'
import { DiffBody, PoolDiff } from '../upgrade-schema.ts'

type Manifest = Readonly<Record<string, unknown>>
type Preview = Omit<PoolDiff['pools'][number], 'name'>

interface Edit {
  readonly deps: HttpDeps
  /** The manifests of the request. */
  readonly objects: readonly Manifest[]
  /** The BootstrapConfigs before the edit. */
  readonly stored: readonly BootstrapConfig[]
  /** The edited BootstrapConfigs, followed by the stored ones. */
  readonly configs: readonly BootstrapConfig[]
}

const SCHEMA = routeSchemas({ tags: ['pools'] })('diffPools', {
  summary: 'Preview whether applying ClusterPools and BootstrapConfigs would replace members',
  description: 'Only an administrator may call this route. It changes nothing.',
  body: DiffBody,
  response: { 200: PoolDiff },
  errors: ['diff_forbidden', 'pool_forbidden', 'invalid_manifest', 'rate_limited', 'kubernetes_unavailable'],
})

export function diffRoute(app: FastifyInstance, { deps, sessions }: RouteDeps): void {
  app.post<{ Body: { objects: Manifest[] } }>(
    '/v1/pool-diff',
    { onRequest: sessions.requireCounted, schema: SCHEMA },
    async (request): Promise<PoolDiff> => {
      const { rule } = sessions.principalOf(request)
      if (!isAdministrator(rule)) {
        const detail = 'Your AccessPolicy rule needs `create` and `rollout` on all clusters'
        throw new ApiError('diff_forbidden', { detail, field: 'authorization' })
      }
      return { pools: await diff(deps, rule, request.body.objects) }
    },
  )
}

async function diff(deps: HttpDeps, rule: AppliedRule, objects: readonly Manifest[]): Promise<PoolDiff['pools']> {
  const { client, namespace } = deps
  const { items: pools } = await client.list(CLUSTER_POOLS, { namespace })
  const { items: stored } = await client.list(BOOTSTRAP_CONFIGS, { namespace })
  const configs: BootstrapConfig[] = []
  const edited = new Map<string, ClusterPool>()
  for (const object of objects) {
    const name = nameOf(object, namespace)
    if (object['kind'] === BOOTSTRAP_CONFIGS.kind)
      configs.unshift(validated('BootstrapConfig', name, applied(named(stored, name), object)))
    else if (mayUsePool(rule, name)) {
      const live = named(pools, name)
      edited.set(name, await editedPool(deps, name, live, applied(live, withDefaultsOfPoolFile(live, object))))
    } else throw new ApiError('pool_forbidden', { error: `Profile '${name}' not allowed for your identity type` })
  }
  const affected = pools.filter(
    ({ metadata, spec }) => !edited.has(metadata.name) && spec.bootstraps.some(({ name }) => named(configs, name)),
  )
  if (affected.some(({ metadata }) => !mayUsePool(rule, metadata.name)))
    throw new ApiError('pool_forbidden', {
      detail: 'A pool that your rule does not cover uses one of these BootstrapConfigs',
    })
  const edit: Edit = { deps, stored, configs: [...configs, ...stored], objects }
  const findMistakes = deps.createSyntaxCheck(edit.configs)
  const results: PoolDiff['pools'] = []
  for (const pool of [...edited.values(), ...affected]) {
    const { name } = pool.metadata
    const live = named(pools, name)
    const mistakes = await findMistakes({ addons: unprovenAddons(live, pool), bootstraps: pool.spec.bootstraps })
    results.push({ name, ...(mistakes.length > 0 ? unparsable(mistakes) : await preview(edit, live, pool)) })
  }
  return results
}

/**
 * Returns the addons whose syntax must be checked. An addon that members of the pool have already installed unchanged
 * is skipped. Helm accepts some YAML that Kobe's parser refuses, such as a bracketed list whose items are not indented,
 * and such working values must not fail every later diff.
 */
function unprovenAddons(live: ClusterPool | undefined, { spec }: ClusterPool): PoolSpec['addons'] {
  if (live === undefined || !hasWorked(live)) return spec.addons
  return spec.addons.filter((addon) => !live.spec.addons.some((proven) => isDeepStrictEqual(proven, addon)))
}

/**
 * Reports whether the template in the pool's spec has produced a working member. A pool that is pinned to an earlier
 * revision does not count, because its status describes the pinned template.
 */
function hasWorked({ metadata, status }: ClusterPool): boolean {
  if (status?.workingSpecHash === undefined || status.pin !== undefined) return false
  return status.observedGeneration === metadata.generation && status.workingSpecHash === status.currentSpecHash
}

function unparsable(mistakes: readonly string[]): Preview {
  return { rolls: false, changes: [], idle: 0, leased: 0, notes: [], problem: someOf(mistakes) }
}

async function preview(edit: Edit, live: ClusterPool | undefined, pool: ClusterPool): Promise<Preview> {
  const { deps, stored, configs } = edit
  const result = previewEdit(live && deps.observeEdit(live, stored), deps.observeEdit(pool, configs), deps.clock.now())
  if (result.problem !== undefined) return result
  const kept = [...(await keptInPool(edit, live, pool)), ...keptInConfigs(edit, pool)]
  return { ...result, notes: [...result.notes, ...keptFieldsNotes(kept)] }
}

/** Returns the template fields that the pool keeps although its manifest lacks them. */
async function keptInPool(edit: Edit, live: ClusterPool | undefined, pool: ClusterPool): Promise<string[]> {
  const { deps, configs } = edit
  const object = manifestOf(edit, CLUSTER_POOLS.kind, pool.metadata.name)
  if (live === undefined || object === undefined) return []
  const wanted = applied({ ...live, spec: {} }, withDefaultsOfPoolFile(live, object))
  const replaced = await editedPool(deps, pool.metadata.name, live, wanted).catch((error: unknown) => {
    // The manifest alone is invalid, so the API server would refuse `kubectl replace` too, and no field would be removed.
    if (error instanceof ApiError) return undefined
    throw error
  })
  if (replaced === undefined) return []
  // The status is dropped so that the spec itself is hashed. With `status.pin`, the pinned revision's hash would be used instead.
  const { status: _status, ...unpinned } = pool
  return rollingFields(pool.spec, replaced.spec, (spec) => {
    const { specHash } = deps.observeEdit({ ...unpinned, spec }, configs)
    return specHash.state === 'known' ? specHash.hash : undefined
  })
}

/**
 * Returns the fields that the pool's BootstrapConfigs keep although their manifests lack them. Every such field
 * matters, because a BootstrapConfig's whole spec is part of the spec hash.
 */
function keptInConfigs(edit: Edit, { spec }: ClusterPool): string[] {
  return [...new Set(spec.bootstraps.map(({ name }) => name))].flatMap((name) => {
    const config = named(edit.configs, name)
    const object = manifestOf(edit, BOOTSTRAP_CONFIGS.kind, name)
    if (config === undefined || object === undefined) return []
    const replaced = parseObject('BootstrapConfig', applied({ ...config, spec: {} }, object))
    if (!replaced.ok) return []
    return differences(config.spec, replaced.value.spec, `BootstrapConfig[${name}].spec`).map(({ path }) => path)
  })
}

/** Returns the request's manifest for an object. If the request contains the object twice, the last manifest counts. */
function manifestOf({ deps, objects }: Edit, kind: string, name: string): Manifest | undefined {
  return objects.findLast((object) => object['kind'] === kind && nameOf(object, deps.namespace) === name)
}

const named = <T extends KubeObject>(objects: readonly T[], name: string): T | undefined =>
  objects.find(({ metadata }) => metadata.name === name)

const invalid = (detail: string): ApiError => new ApiError('invalid_manifest', { detail, field: 'objects' })

function nameOf({ metadata }: Manifest, own: string): string {
  const { name, namespace = own } = isRecord(metadata) ? metadata : {}
  if (typeof name !== 'string' || !OBJECT_NAME.test(name)) throw invalid('Each object needs a valid metadata.name')
  if (namespace !== own) throw invalid(`${name} is not in namespace ${own}, so this Kobe would not see it`)
  return name
}

function applied(
  live: (KubeObject & { readonly spec: unknown }) | undefined,
  { status: _status, ...object }: Manifest,
): Manifest {
  return live === undefined ? object : { ...object, spec: appliedSpec(live, object['spec']) }
}

function validated<K extends 'ClusterPool' | 'BootstrapConfig'>(kind: K, name: string, object: Manifest): KindTypes[K] {
  const parsed = parseObject(kind, object, { unknownFields: 'reject' })
  if (parsed.ok) return parsed.value
  throw invalid(`${kind} ${name}: ${someOf(parsed.errors.map(({ field, message }) => `${field} ${message}`))}`)
}

/**
 * Returns the pool as it would be stored. An edit of an existing pool is sent as a dry run, so that the API server
 * applies its defaults and validation. A new pool is only validated locally, because the operator has no permission to
 * create pools.
 */
async function editedPool(
  { client, namespace }: HttpDeps,
  name: string,
  live: ClusterPool | undefined,
  wanted: Manifest,
): Promise<ClusterPool> {
  const pool = validated('ClusterPool', name, wanted)
  if (live === undefined) return { ...pool, metadata: { name, namespace, uid: '' } }
  const body = mergeDiff({ spec: live.spec }, { spec: wanted['spec'] })
  if (body === undefined) return live
  return await client
    .patch(CLUSTER_POOLS, refOf(live), { type: 'merge', body }, { dryRun: true })
    .catch((error: unknown) => {
      throw isKubeError(error, 'Invalid', 'BadRequest') ? invalid(error.details.message ?? error.message) : error
    })
}

/** Adds the backend and storage that `kobe up --pool-file` fills in, if the live pool came from such a file. */
function withDefaultsOfPoolFile(live: ClusterPool | undefined, object: Manifest): Manifest {
  if (live?.metadata.annotations?.[Annotation.selfContained] !== 'true') return object
  const { type, embedded: { storage } = {} } = live.spec.backend
  const defaults = { metadata: { name: '', uid: '' }, spec: { backend: { type, embedded: { storage } } } }
  return { ...object, spec: appliedSpec(defaults, object['spec']) }
}
