/**
 * Stores the last template of a pool that worked. It lies in a Secret that the pool owns, because manifests and BootstrapConfigs may
 * hold credentials, and because a copy in the status would double the size of the pool.
 */
import { gunzipSync, gzipSync } from 'node:zlib'
import { SECRETS, type Secret } from '../../api/builtin/core.ts'
import { ownerReference } from '../../api/resource.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { Label, OPERATOR_NAME, workingTemplateSecretName } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import { errorMessage } from '../../base/error-message.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { StoredTemplate, Template } from '../../core/pool/observed.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'
import { encodeSecretData } from '../../kube/secret-data.ts'
import type { ControllerDeps } from '../deps.ts'
import { localPathsOf } from './chart-digest.ts'

const KEY = 'template.json.gz'
const MAX_BYTES = 32 * 2 ** 20

interface Content extends Template {
  /** The digest of `spec` with the content of its local charts, which are not stored. */
  readonly specDigest: string | undefined
}

/** A Secret of an earlier pool with the same name does not count. */
function secretOf({ caches }: ControllerDeps, { metadata }: ClusterPool): Secret | undefined {
  const secret = caches.secrets.get(metadata.namespace, workingTemplateSecretName(metadata.name))
  return secret?.metadata.ownerReferences?.some(({ uid }) => uid === metadata.uid) ? secret : undefined
}

const decoded = new WeakMap<Secret, Content>()

/** The hash is computed anew, so a template outlives an upgrade of Kobe that changes what members are made of. */
export function readWorkingTemplate(deps: ControllerDeps, pool: ClusterPool): StoredTemplate | undefined {
  const secret = secretOf(deps, pool)
  if (secret === undefined) return undefined
  try {
    const content = decoded.get(secret) ?? decode(secret)
    decoded.set(secret, content)
    return judge(deps, pool, content)
  } catch (error) {
    return { state: 'unusable', message: `Secret ${secret.metadata.name} is damaged: ${errorMessage(error)}` }
  }
}

function decode({ data }: Secret): Content {
  return JSON.parse(gunzipSync(Buffer.from(data?.[KEY] ?? '', 'base64'), { maxOutputLength: MAX_BYTES }).toString())
}

function judge(deps: ControllerDeps, pool: ClusterPool, { specDigest, ...template }: Content): StoredTemplate {
  const { backend, addons } = template.spec
  if (!deps.backends.has(backend.type))
    return { state: 'unusable', message: `this operator has no backend ${backend.type}` }
  const hash = deps.specInputs.hashOfTemplate(pool, template, deps)
  if (hash.state !== 'known') return { state: 'unusable', message: hash.message }
  if (addons.flatMap(localPathsOf).length > 0 && hash.sources?.spec !== specDigest)
    return { state: 'unusable', message: 'its local chart or values file has changed' }
  return { ...template, ...hash, state: 'usable' }
}

/** Does nothing if the template no longer has this hash. A refusal is reported and does not stop the pool. */
export async function storeWorkingTemplate(deps: ControllerDeps, pool: ClusterPool, specHash: string): Promise<void> {
  const { backend, cluster, resources, addons, bootstraps, readinessGates } = pool.spec
  const template: Template = {
    spec: omitUndefined({ backend, cluster, resources, addons, bootstraps, readinessGates }),
    bootstrapConfigs: bootstraps
      .flatMap(({ name }) => deps.caches.bootstraps.get(pool.metadata.namespace, name) ?? [])
      .map(({ metadata: { name, uid }, ...config }) => ({ ...config, metadata: { name, uid } })),
  }
  const hash = deps.specInputs.hashOfTemplate(pool, template, deps)
  if (hash.state !== 'known' || hash.hash !== specHash) return
  try {
    deps.caches.secrets.record(await write(deps, pool, { ...template, specDigest: hash.sources?.spec }))
  } catch (error) {
    if (!isKubeError(error, 'Forbidden', 'Invalid', 'BadRequest')) throw error
    const message = `the template cannot be stored for spec.upgradePolicy.fallback: ${error.message}`
    deps.recorder.record(pool, { type: 'Warning', reason: Reason.FallbackFailed, message })
  }
}

async function write({ client, caches }: ControllerDeps, pool: ClusterPool, content: Content): Promise<Secret> {
  const { namespace = '', name } = pool.metadata
  const metadata = {
    namespace,
    name: workingTemplateSecretName(name),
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

export async function deleteWorkingTemplate(deps: ControllerDeps, pool: ClusterPool): Promise<void> {
  const secret = secretOf(deps, pool)
  if (secret !== undefined)
    await ignoreNotFound(deps.client.delete(SECRETS, refOf(secret), { uid: secret.metadata.uid }))
}
