/**
 * Stores the templates of a pool's revisions. Each lies in a Secret that the pool owns, because manifests and BootstrapConfigs may
 * hold credentials, and because a copy in the status would double the size of the pool.
 */
import { gunzipSync, gzipSync } from 'node:zlib'
import { SECRETS, type Secret } from '../../api/builtin/core.ts'
import { ownerReference } from '../../api/resource.ts'
import type { BootstrapConfig } from '../../api/v1alpha1/bootstrap-config.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { Label, OPERATOR_NAME, templateSecretName, workingTemplateSecretName } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import { errorMessage } from '../../base/error-message.ts'
import { memoize } from '../../base/memoize.ts'
import { hasFallback } from '../../core/pool/addon-workloads.ts'
import type {
  CurrentTemplate,
  KnownHash,
  StoredTemplate,
  StoredTemplates,
  Template,
  UsableTemplate,
} from '../../core/pool/observed.ts'
import { findRevision } from '../../core/pool/revisions/history.ts'
import { currentTemplate } from '../../core/pool/revisions/serving.ts'
import { STORE_RETRY_MS } from '../../core/pool/rules/store-templates-rule.ts'
import { templateFields } from '../../core/pool/template-fields.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'
import { objectKey } from '../../kube/object-key.ts'
import { encodeSecretData } from '../../kube/secret-data.ts'
import { BY_OWNING_POOL } from '../caches.ts'
import type { ControllerDeps } from '../deps.ts'
import { localPathsOf } from './chart-digest.ts'

const KEY = 'template.json.gz'
const MAX_BYTES = 32 * 2 ** 20

interface Content extends Template {
  /** The digest of `spec` with the content of its local charts, which are not stored. */
  readonly specDigest: string | undefined
}

/** The digest of an earlier release's template that cannot be built. */
const UNKNOWN = 'unknown'

/** The Secrets that the pool owns, by the digest of their template. */
function secretsOf(deps: ControllerDeps, pool: ClusterPool): Map<string, Secret> {
  const prefix = templateSecretName(pool.metadata.name, '')
  const secrets = new Map<string, Secret>()
  for (const secret of deps.caches.secrets.byIndex(BY_OWNING_POOL, pool.metadata.uid)) {
    const { name } = secret.metadata
    if (name.startsWith(prefix)) secrets.set(name.slice(prefix.length), secret)
    else if (isOfEarlierRelease(pool, secret)) {
      const template = build(deps, pool, secret, undefined)
      secrets.set((template.state === 'usable' && template.digest) || UNKNOWN, secret)
    }
  }
  return secrets
}

const isOfEarlierRelease = (pool: ClusterPool, { metadata }: Secret): boolean =>
  metadata.name === workingTemplateSecretName(pool.metadata.name)

export function storedTemplates(deps: ControllerDeps, pool: ClusterPool): StoredTemplates {
  const secrets = secretsOf(deps, pool)
  return {
    digests: [...secrets.keys()],
    earlierRelease: [...secrets].find(([, secret]) => isOfEarlierRelease(pool, secret))?.[0],
    isIntact(digest) {
      const secret = secrets.get(digest)
      return secret !== undefined && typeof decode(secret) !== 'string'
    },
    read({ template, restart }) {
      const secret = secrets.get(template)
      return secret === undefined ? unusable('its template is not stored') : build(deps, pool, secret, restart)
    },
  }
}

/** The pool as its members should be made now. Without a pin, that costs nothing. */
export function withPin(deps: ControllerDeps, pool: ClusterPool): Omit<CurrentTemplate, 'specHash'> {
  return pool.status?.pin
    ? currentTemplate(pool, deps.specInputs.hashOf(pool, deps), storedTemplates(deps, pool))
    : { pool }
}

/** The template that the pool is refilled from under a fallback or a pause. */
export function refillTemplate(deps: ControllerDeps, pool: ClusterPool): UsableTemplate | undefined {
  const revision = findRevision(pool.status, pool.status?.fallback?.revision)
  const stored = revision && storedTemplates(deps, pool).read(revision)
  return stored?.state === 'usable' ? stored : undefined
}

const unusable = (message: string): StoredTemplate => ({ state: 'unusable', message })

/** Returns a message for a damaged Secret. The parser's own would quote the content. */
const decode = memoize(({ data, metadata }: Secret): Content | string => {
  const damaged = `Secret ${metadata.name} is damaged`
  try {
    const json = gunzipSync(Buffer.from(data?.[KEY] ?? '', 'base64'), { maxOutputLength: MAX_BYTES })
    const content: Content = JSON.parse(json.toString())
    const { addons, bootstraps, readinessGates, backend, cluster } = content.spec
    return [addons, bootstraps, readinessGates, content.bootstrapConfigs].every(Array.isArray) && backend && cluster
      ? content
      : damaged
  } catch {
    return damaged
  }
})

/** The hash is computed anew, so a template outlives an upgrade of Kobe that changes what members are made of. */
function build(deps: ControllerDeps, pool: ClusterPool, secret: Secret, restart: number | undefined): StoredTemplate {
  const content = decode(secret)
  if (typeof content === 'string') return unusable(content)
  const { specDigest, ...template } = content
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

/** The template in the pool's spec. `overrides` take the place of the stored BootstrapConfigs with their names. */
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

/** Does nothing if the template no longer has this digest. A refusal is reported, and does not stop the pool. */
export async function storeTemplate(deps: ControllerDeps, pool: ClusterPool, digest: string): Promise<void> {
  const refused = deps.storeRefusals.get(objectKey(pool))
  if (refused?.digest === digest && deps.clock.now() < refused.retryAt) return
  const template = appliedTemplate(deps, pool)
  const hash = unrestartedHash(deps, pool, template)
  if (hash?.digest !== digest) return
  try {
    deps.caches.secrets.record(await write(deps, pool, digest, { ...template, specDigest: hash.sources?.spec }))
  } catch (error) {
    if (!isKubeError(error) || isKubeError(error, 'Unreachable', 'Conflict')) throw error
    // An earlier response was lost, and the cache will soon have the Secret.
    if (!isKubeError(error, 'AlreadyExists')) reportRefusal(deps, pool, digest, error)
  }
}

function reportRefusal(
  { storeRefusals, clock, recorder }: ControllerDeps,
  pool: ClusterPool,
  digest: string,
  error: unknown,
): void {
  const isNew = storeRefusals.get(objectKey(pool))?.digest !== digest
  storeRefusals.set(objectKey(pool), { digest, retryAt: clock.now() + STORE_RETRY_MS })
  const message = `the template of revision ${pool.status?.revision} cannot be stored, so no undo, pause or fallback can return to it: ${errorMessage(error)}`
  const reason = hasFallback(pool.spec) ? Reason.FallbackFailed : Reason.TemplateNotStored
  if (isNew) recorder.record(pool, { type: 'Warning', reason, message })
}

async function write(deps: ControllerDeps, pool: ClusterPool, digest: string, content: Content): Promise<Secret> {
  const { client, caches } = deps
  const { namespace = '', name } = pool.metadata
  const metadata = {
    namespace,
    name: secretsOf(deps, pool).get(digest)?.metadata.name ?? templateSecretName(name, digest),
    labels: { [Label.managedBy]: OPERATOR_NAME, [Label.pool]: name },
    ownerReferences: [{ ...ownerReference(CLUSTER_POOLS, pool.metadata), controller: true }],
  }
  const data = encodeSecretData({ [KEY]: gzipSync(JSON.stringify(content)) })
  const present = caches.secrets.get(namespace, metadata.name)
  if (present === undefined) return await client.create(SECRETS, { metadata, type: 'Opaque', data })
  const { uid, resourceVersion } = present.metadata
  const body = { metadata: { ...metadata, uid, resourceVersion }, data }
  return await client.patch(SECRETS, refOf(present), { type: 'merge', body })
}

export async function deleteTemplate(deps: ControllerDeps, pool: ClusterPool, digest: string): Promise<void> {
  const secret = secretsOf(deps, pool).get(digest)
  if (secret === undefined) return
  await ignoreNotFound(deps.client.delete(SECRETS, refOf(secret), { uid: secret.metadata.uid }))
  deps.caches.secrets.recordDeletion(secret)
}
