/** Applies one object to a member with server-side apply, or with create and merge patch if the server does not support that. */
import type { DraftObject, KubeObject, ResourceType } from '../../../../api/resource.ts'
import { isBuiltinGroup } from '../../../../base/builtin-group.ts'
import type { WriteOptions } from '../../../../kube/client/client.ts'
import { refOf } from '../../../../kube/client/request-path.ts'
import { isKubeError, type KubeError } from '../../../../kube/errors.ts'
import type { Guest } from '../guest.ts'
import type { SetupContext } from '../setup-context.ts'
import type { SetupRequest } from '../setup-request.ts'
import { DONE, failed, type StepResult, waiting } from '../step-result.ts'
import { attributed } from '../workloads.ts'
import type { ManifestObject } from './parse-manifest.ts'

const DEFAULT_NAMESPACE = 'default'
const UNSUPPORTED_MEDIA_TYPE = 415
const INTERNAL_SERVER_ERROR = 500

/**
 * Applies one object of a manifest to the member.
 * @param owner names the manifest in messages, such as `addon cni`
 */
export async function applyObject(
  { guest, warn, request, addon, namespace = DEFAULT_NAMESPACE }: SetupContext,
  owner: string,
  manifest: ManifestObject,
): Promise<StepResult> {
  const { apiVersion, kind, position } = manifest
  const type = await guest.kinds.find(apiVersion, kind)
  if (type === undefined) return unknownKind(manifest, `${owner}: ${position}`, request)
  const object = attributed(placed(manifest, type, namespace), type, addon)
  const where = `${owner}: ${position} (${kind} ${nameOf(object)})`
  try {
    const onWarning = (text: string): void => warn(`${where}: ${text}`)
    const { metadata } = await write(guest, type, object, { fieldManager: 'kobe-operator', onWarning })
    // `lossOf` says what a snapshot would lose of this object. It gets the stored metadata, whose labels show whether
    // the cluster itself manages the object.
    const loss = request.lossOf?.(type, { ...object, metadata })
    if (loss !== undefined) onWarning(loss)
    if (apiVersion === 'v1' && kind === 'Secret') guest.secrets.add(nameOf(object))
    return DONE
  } catch (error) {
    if (isKubeError(error)) return refused(error, where, request)
    throw error
  }
}

function unknownKind(
  { apiVersion, kind }: ManifestObject,
  where: string,
  { isSelfContained }: SetupRequest,
): StepResult {
  const missing = `${where}: the cluster has no kind ${kind} in ${apiVersion}`
  // A missing kind in a built-in API group fails at once, because no CRD can add it later.
  if (isBuiltinGroup(apiVersion.replace(/\/?[^/]*$/, ''))) return failed(`${missing}; correct kind or apiVersion`)
  if (isSelfContained) return failed(`${missing}; add its CRD before it`)
  return waiting(`${where}: waiting for the cluster to know kind ${kind} of ${apiVersion}`)
}

function nameOf({ metadata: { name, namespace } }: DraftObject): string {
  return namespace === undefined ? `${name}` : `${namespace}/${name}`
}

/** Places the object in its namespace. It also drops `managedFields`, `resourceVersion` and `uid`, which an exported object carries. */
function placed(manifest: ManifestObject, type: ResourceType, fallback: string): DraftObject {
  const {
    managedFields: _fields,
    resourceVersion: _version,
    uid: _uid,
    namespace,
    ...metadata
  } = manifest.object.metadata
  const place = type.namespaced ? { namespace: namespace || fallback } : {}
  return { ...manifest.object, metadata: { ...metadata, ...place } }
}

async function write(
  guest: Guest,
  type: ResourceType,
  object: DraftObject,
  options: WriteOptions,
): Promise<KubeObject> {
  const stored = guest.serverSideApply ? await applied(guest, type, object, options) : undefined
  if (stored !== undefined) return stored
  try {
    return await guest.client.create(type, object, options)
  } catch (error) {
    if (!isKubeError(error, 'AlreadyExists')) throw error
    return await guest.client.patch(type, refOf(object), { type: 'merge', body: object }, options)
  }
}

/** Writes an object with server-side apply. Returns undefined if it has to be written with create or merge patch instead. */
async function applied(
  guest: Guest,
  type: ResourceType,
  object: DraftObject,
  options: WriteOptions,
): Promise<KubeObject | undefined> {
  try {
    return await guest.client.patch(type, refOf(object), { type: 'apply', body: object }, { ...options, force: true })
  } catch (error) {
    if (!isKubeError(error)) throw error
    if (isUnsupported(error)) guest.serverSideApply = false
    else if (!isUntyped(error)) throw error
    return undefined
  }
}

function isUnsupported({ details }: KubeError): boolean {
  return details.status === UNSUPPORTED_MEDIA_TYPE
}

/**
 * Reports whether server-side apply failed with a 500 that has no reason, as it does for an unknown field or one of the
 * wrong type. Create and merge patch handle those better: they drop an unknown field with a warning, and name a wrong
 * type in the error.
 */
function isUntyped({ details }: KubeError): boolean {
  return details.status === INTERNAL_SERVER_ERROR && details.reason === undefined
}

/**
 * Converts an API error to a step result. An invalid object fails permanently. Other errors are retried, because they
 * may be temporary, such as a missing namespace that an operator will create. In a self-contained pool, a missing
 * namespace fails too.
 */
function refused(error: KubeError, where: string, { isSelfContained }: SetupRequest): StepResult {
  if (isSelfContained && error.code === 'NotFound' && error.details.kind === 'namespaces')
    return failed(`${where}: its namespace does not exist; add the Namespace before it`)
  if (error.code !== 'Invalid' && error.code !== 'BadRequest') return waiting(`${where}: ${error.message}`)
  const causes = (error.details.causes ?? []).map(({ field, message }) => [field, message].filter(Boolean).join(': '))
  return failed(`${where} was refused by the API server: ${causes.length > 0 ? causes.join('; ') : error.message}`)
}
