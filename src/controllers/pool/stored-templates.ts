/**
 * Stores the templates of a pool's revisions. Each is in a Secret that the pool owns, because manifests and
 * BootstrapConfigs may hold credentials, and because a copy in the status would double the size of the pool.
 */
import { SECRETS, type Secret } from '../../api/builtin/core.ts'
import { ownerReference } from '../../api/resource.ts'
import type { BootstrapConfig } from '../../api/v1alpha1/bootstrap-config.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { Label, OPERATOR_NAME, templateSecretName } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import { errorMessage } from '../../base/error-message.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { PoolAction } from '../../core/pool/action.ts'
import { asksForFallback } from '../../core/pool/addon-workloads.ts'
import type {
  CurrentTemplate,
  KnownHash,
  StoredTemplate,
  StoredTemplates,
  Template,
  UsableTemplate,
} from '../../core/pool/observed.ts'
import { type Build, findRevision } from '../../core/pool/revisions/history.ts'
import { currentTemplate } from '../../core/pool/revisions/serving.ts'
import { STORE_RETRY_MS } from '../../core/pool/rules/store-templates-rule.ts'
import { shapingFields, templateFields } from '../../core/pool/template-fields.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'
import { objectKey } from '../../kube/object-key.ts'
import { digestOfWorkingTemplate, workingTemplateSecretName } from '../../migrations/format-6-working-template.ts'
import { migratedRevisions } from '../../migrations/format-7-revision-gates.ts'
import { BY_OWNING_POOL } from '../caches.ts'
import type { ControllerDeps } from '../deps.ts'
import { localPathsOf } from './chart-digest.ts'
import { digestOfGates } from './spec-inputs.ts'
import {
  decodeHistory,
  decodeTemplate,
  encodeHistory,
  encodeTemplate,
  type SecretData,
  storedGates,
} from './template-secret.ts'

/** Returns the template Secrets that the pool owns or may adopt, by the digest of their template. */
function secretsOf(deps: ControllerDeps, pool: ClusterPool): Map<string, Secret> {
  const prefix = templateSecretName(pool.metadata.name, '')
  const secrets = new Map<string, Secret>()
  const { secrets: cache } = deps.caches
  for (const secret of [objectKey(pool), pool.metadata.uid].flatMap((key) => cache.byIndex(BY_OWNING_POOL, key))) {
    const { name } = secret.metadata
    if (name.startsWith(prefix)) secrets.set(name.slice(prefix.length), secret)
    else if (isInherited(pool, secret)) secrets.set(digestOfWorkingTemplate(build(deps, pool, secret, {})), secret)
  }
  return secrets
}

const isInherited = (pool: ClusterPool, { metadata }: Secret): boolean =>
  metadata.name === workingTemplateSecretName(pool.metadata.name)

export function storedTemplates(deps: ControllerDeps, pool: ClusterPool): StoredTemplates {
  const secrets = secretsOf(deps, pool)
  const templates: StoredTemplates = {
    digests: [...secrets.keys()],
    inherited: [...secrets].find(([, secret]) => isInherited(pool, secret))?.[0],
    ownerless: [...secrets].filter(([, { metadata }]) => !metadata.ownerReferences?.length).map(([digest]) => digest),
    revisionsOf: (status, now) => migratedRevisions(status, templates, now),
    recordOf(digest) {
      const secret = secrets.get(digest)
      return secret && decodeHistory(secret).record
    },
    isIntact(digest) {
      const secret = secrets.get(digest)
      return secret !== undefined && typeof decodeTemplate(secret) !== 'string'
    },
    read(wanted) {
      const secret = secrets.get(wanted.template)
      return secret === undefined ? unusable('its template is not stored') : build(deps, pool, secret, wanted)
    },
  }
  return templates
}

/**
 * Returns the pool with its current template, which is the revision pinned by `kobe pool undo` if there is one. Without
 * a pin, no Secret is read.
 */
export function withPin(deps: ControllerDeps, pool: ClusterPool): Omit<CurrentTemplate, 'specHash'> {
  return pool.status?.pin
    ? currentTemplate(pool, deps.specInputs.hashOf(pool, deps), storedTemplates(deps, pool))
    : { pool }
}

/** Returns the stored template from which the pool creates members while its current template fails or its upgrade is paused, or that of another revision. */
export function refillTemplate(
  deps: ControllerDeps,
  pool: ClusterPool,
  number = pool.status?.fallback?.revision,
): UsableTemplate | undefined {
  const revision = findRevision(pool.status, number)
  const stored = revision && storedTemplates(deps, pool).read(revision)
  return stored?.state === 'usable' ? stored : undefined
}

const unusable = (message: string): StoredTemplate => ({ state: 'unusable', message })

/**
 * Decodes a stored template and checks that members can be built from it. Its spec hash is computed again, so the
 * template stays usable after a Kobe upgrade that changes the hash's inputs.
 */
function build(
  deps: ControllerDeps,
  pool: ClusterPool,
  secret: Secret,
  { gates, restart }: Omit<Build, 'template'>,
): StoredTemplate {
  const content = decodeTemplate(secret)
  if (typeof content === 'string') return unusable(content)
  const { specDigest, bootstrapConfigs } = content
  const shaping = gates === undefined ? {} : storedGates(secret).get(gates)
  if (shaping === undefined) return unusable('its readiness gates are not stored')
  const template = { spec: { ...content.spec, ...shaping }, bootstrapConfigs }
  const { backend, addons } = template.spec
  if (!deps.backends.has(backend.type)) return unusable(`this operator has no backend ${backend.type}`)
  const hash = deps.specInputs.hashOfTemplate(pool, template, deps, restart)
  if (hash.state !== 'known') return unusable(hash.message)
  if (addons.flatMap(localPathsOf).length > 0 && unrestartedHash(deps, pool, template)?.sources?.spec !== specDigest)
    return unusable('its local chart or values file has changed')
  return { ...template, ...hash, state: 'usable' }
}

function unrestartedHash(deps: ControllerDeps, pool: ClusterPool, template: Template): KnownHash | undefined {
  const hash = deps.specInputs.hashOfTemplate(pool, template, deps, undefined)
  return hash.state === 'known' ? hash : undefined
}

/**
 * Returns the template in the pool's spec, with its BootstrapConfigs. Each of `overrides` replaces the stored
 * BootstrapConfig of the same name.
 */
export function appliedTemplate(
  { caches }: ControllerDeps,
  { metadata, spec }: ClusterPool,
  overrides: readonly BootstrapConfig[] = [],
): Template {
  return {
    spec: templateFields(spec),
    bootstrapConfigs: spec.bootstraps
      .flatMap(
        ({ name }) =>
          overrides.find((one) => one.metadata.name === name) ?? caches.bootstraps.get(metadata.namespace, name) ?? [],
      )
      .map(({ metadata: { name, uid }, ...config }) => ({ ...config, metadata: { name, uid } })),
  }
}

type Store = Extract<PoolAction, { kind: 'StoreTemplate' | 'StoreRecord' }>

/**
 * Writes a template or its revision history to its Secret. If the API server refuses the write, that is reported once
 * and retried later, and the reconcile continues.
 */
export async function storeTemplate(deps: ControllerDeps, pool: ClusterPool, action: Store): Promise<void> {
  const { digest } = action
  const retryAt = deps.storeRefusals.get(objectKey(pool))?.get(digest)
  if (deps.clock.now() < (retryAt ?? 0)) return
  // The pool is taken from the cache again, because `pool` has the pinned template in its spec after a `kobe pool undo`.
  const applied = deps.caches.pools.get(pool.metadata.namespace, pool.metadata.name)
  const data = applied?.metadata.uid === pool.metadata.uid ? dataFor(deps, applied, action) : undefined
  if (data === undefined) return
  try {
    deps.caches.secrets.record(await write(deps, pool, digest, data))
    deps.storeRefusals.get(objectKey(pool))?.delete(digest)
  } catch (error) {
    if (!isKubeError(error) || isKubeError(error, 'Unreachable', 'Conflict')) throw error
    // AlreadyExists is not a refusal. An earlier create succeeded but its response was lost, and the cache will soon have the Secret.
    if (!isKubeError(error, 'AlreadyExists')) reportRefusal(deps, pool, action, error)
  }
}

/**
 * Returns the data to write to a template Secret. Returns undefined if the pool's template has been edited since the
 * plan, or if the Secret to update is gone.
 */
function dataFor(deps: ControllerDeps, applied: ClusterPool, { kind, digest, record }: Store): SecretData | undefined {
  const secret = secretsOf(deps, applied).get(digest)
  const known = new Map(secret && storedGates(secret)).set(digestOfGates(applied.spec), shapingFields(applied.spec))
  const history = encodeHistory(record, known)
  if (kind === 'StoreRecord') return secret && { ...secret.data, ...history }
  const template = appliedTemplate(deps, applied)
  const hash = unrestartedHash(deps, applied, template)
  return hash?.digest === digest
    ? { ...encodeTemplate({ ...template, specDigest: hash.sources?.spec }), ...history }
    : undefined
}

function reportRefusal(
  { storeRefusals, clock, recorder }: ControllerDeps,
  pool: ClusterPool,
  { kind, digest }: Store,
  error: unknown,
): void {
  const refused = storeRefusals.get(objectKey(pool)) ?? new Map<string, number>()
  const isNew = !refused.has(digest)
  storeRefusals.set(objectKey(pool), refused.set(digest, clock.now() + STORE_RETRY_MS))
  const loss =
    kind === 'StoreTemplate'
      ? `the template of revision ${pool.status?.revision} cannot be stored, so no undo, pause or fallback can return to it`
      : `Secret ${templateSecretName(pool.metadata.name, digest)} cannot be updated, so it lacks the latest readiness gates, and a restore would lose the latest history`
  const reason =
    asksForFallback(pool.spec) && kind === 'StoreTemplate' ? Reason.FallbackFailed : Reason.TemplateNotStored
  if (isNew) recorder.record(pool, { type: 'Warning', reason, message: `${loss}: ${errorMessage(error)}` })
}

async function write(deps: ControllerDeps, pool: ClusterPool, digest: string, data: SecretData): Promise<Secret> {
  const { client, caches } = deps
  const { namespace = '', name } = pool.metadata
  const metadata = {
    namespace,
    name: secretsOf(deps, pool).get(digest)?.metadata.name ?? templateSecretName(name, digest),
    labels: { [Label.managedBy]: OPERATOR_NAME, [Label.pool]: name },
    ownerReferences: [{ ...ownerReference(CLUSTER_POOLS, pool.metadata), controller: true }],
  }
  const present = caches.secrets.get(namespace, metadata.name)
  if (present === undefined) return await client.create(SECRETS, { metadata, type: 'Opaque', data })
  const { uid, resourceVersion } = present.metadata
  const body = { metadata: { ...metadata, uid, resourceVersion }, data }
  return await client.patch(SECRETS, refOf(present), { type: 'merge', body })
}

/**
 * Lists a new pool's Secrets into the cache. A restore from backup creates the template Secrets just before their pool,
 * so the cache may lack them, and the pool would then start without its pinned revision.
 */
export async function readRestoredTemplates(
  { client, caches }: ControllerDeps,
  { metadata }: ClusterPool,
): Promise<void> {
  const labelSelector = `${Label.pool}=${metadata.name}`
  const { items } = await client.list(SECRETS, omitUndefined({ namespace: metadata.namespace, labelSelector }))
  for (const secret of items) caches.secrets.record(secret)
}

export async function deleteTemplate(deps: ControllerDeps, pool: ClusterPool, digest: string): Promise<void> {
  const secret = secretsOf(deps, pool).get(digest)
  if (secret === undefined) return
  await ignoreNotFound(deps.client.delete(SECRETS, refOf(secret), { uid: secret.metadata.uid }))
  deps.caches.secrets.recordDeletion(secret)
}
