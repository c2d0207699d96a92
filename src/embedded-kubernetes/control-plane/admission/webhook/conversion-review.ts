/** Converts custom resources with the webhook of their CRD. */
import { randomUUID } from 'node:crypto'
import { quoteGo } from '../../../../base/quote-go.ts'
import { ApiError } from '../../errors.ts'
import type { WriteCore } from '../../registry/core.ts'
import { apiVersionOf, type ResourceDefinition, type StoredObject } from '../../registry/resource-definition.ts'
import { validateLabelling } from '../../registry/validate-metadata.ts'
import { asObject, cloneJson, isObject, type JsonObject } from '../../schema/json.ts'
import { describeKind, reviewVersion, textOf } from './admission-review.ts'
import { CallError } from './call-error.ts'
import { clientOf } from './client.ts'

const TIMEOUT_SECONDS = 30
const GROUP = 'apiextensions.k8s.io'

export interface Conversion {
  /** The resource, in an API version that is either the source or the target of the conversion. */
  readonly definition: ResourceDefinition
  readonly objects: readonly StoredObject[]
  /** The version to convert the objects to. */
  readonly version: string
}

/**
 * Returns converted copies of the objects. If no pod runs behind the webhook's Service and the versions have the same
 * fields, only `apiVersion` is changed and the client gets a warning, unless the option `unserved` is `fail`. Any other
 * webhook is meant to answer, so skipping it would hide its outage behind unconverted values.
 * @throws ApiError 500 if the conversion fails. Its cause is a CallError.
 */
export async function convertAll(core: WriteCore, conversion: Conversion): Promise<StoredObject[]> {
  const { definition, objects, version } = conversion
  const apiVersion = apiVersionOf(definition.group, version)
  try {
    const converted = await ask(core, conversion)
    return objects.map((object, index) => restored(object, converted[index], apiVersion))
  } catch (error) {
    if (!(error instanceof CallError)) throw error
    const differing = objects.find((object) =>
      [versionOf(object), version].some((one) => definition.webhookVersions?.has(one)),
    )
    if (differing !== undefined || error.code !== 'Unserved' || clientOf(core).isStrict)
      throw failure(conversion, differing ?? objects[0], error)
    core.warn?.(
      `the conversion webhook for ${definition.plural}.${definition.group} was not called, so only apiVersion was changed: ${error.message}`,
    )
    return objects.map((object) => ({ ...cloneJson(object), apiVersion }))
  }
}

/** Reports whether `convertAll` failed because it could not reach the webhook. */
export function isUnreached(error: unknown): boolean {
  return error instanceof ApiError && error.cause instanceof CallError && error.cause.code !== 'Failed'
}

const versionOf = ({ apiVersion }: StoredObject): string => apiVersion.slice(apiVersion.indexOf('/') + 1)

function failure({ definition, version }: Conversion, object: StoredObject | undefined, cause: CallError): ApiError {
  const usable = version === definition.version ? object?.apiVersion : apiVersionOf(definition.group, version)
  const advice = cause.code === 'Unserved' || cause.code === 'Forbidden' ? `; without the webhook, use ${usable}` : ''
  const what = cause.message.startsWith('returned ') ? cause.message : `failed: ${cause.message}${advice}`
  return new ApiError(500, '', `conversion webhook for ${object?.apiVersion}, Kind=${definition.kind} ${what}`, {
    cause,
  })
}

const failed = (message: string): CallError => new CallError('Failed', message)

async function ask(core: WriteCore, { definition, objects, version }: Conversion): Promise<unknown[]> {
  const { clientConfig = {}, conversionReviewVersions } = definition.conversionWebhook ?? {}
  const review = reviewVersion(conversionReviewVersions)
  const request = { uid: randomUUID(), desiredAPIVersion: apiVersionOf(definition.group, version), objects }
  const sent = { kind: 'ConversionReview', apiVersion: `${GROUP}/${review}`, request }
  const answer = await clientOf(core).post(clientConfig, sent, TIMEOUT_SECONDS)
  if (review === 'v1') checkEnvelope(answer, request.uid)
  const { result, convertedObjects } = asObject(answer['response'])
  const { status, message } = asObject(result)
  if (status !== 'Success')
    throw failed(textOf(message) || `response.result.status was '${textOf(status)}', not 'Success'`)
  const converted: unknown[] = Array.isArray(convertedObjects) ? convertedObjects : []
  if (converted.length !== objects.length)
    throw failed(`returned ${converted.length} objects, expected ${objects.length}`)
  return converted
}

function checkEnvelope({ apiVersion, kind, response }: JsonObject, uid: string): void {
  if (apiVersion !== `${GROUP}/v1` || kind !== 'ConversionReview')
    throw failed(
      `expected webhook response of ${GROUP}/v1, Kind=ConversionReview, got ${describeKind(apiVersion, kind)}`,
    )
  if (!isObject(response)) throw failed('no response provided')
  if (response['uid'] !== uid)
    throw failed(`expected response.uid=${quoteGo(uid)}, got ${quoteGo(textOf(response['uid']))}`)
}

/**
 * Returns the converted object with the original's metadata restored. The only metadata that a conversion webhook may
 * change are labels and annotations.
 */
function restored(original: StoredObject, answer: unknown, apiVersion: string): StoredObject {
  const converted = asObject(answer)
  checkIdentity(original, converted, apiVersion)
  const { labels: _labels, annotations: _annotations, ...kept } = cloneJson(original.metadata)
  const { labels, annotations } = asObject(converted['metadata'])
  const metadata = { ...kept, ...textMap('labels', labels), ...textMap('annotations', annotations) }
  const [error] = validateLabelling(metadata)
  if (error !== undefined) throw failed(`returned invalid metadata: ${error.field}: ${error.message}`)
  return { ...converted, apiVersion, kind: original.kind, metadata }
}

function checkIdentity(original: StoredObject, converted: JsonObject, apiVersion: string): void {
  for (const [field, title, expected] of [
    ['apiVersion', 'groupVersion', apiVersion],
    ['kind', 'kind', original.kind],
  ] as const) {
    if (converted[field] !== expected)
      throw failed(
        `returned invalid object at index 0: invalid ${title} (expected ${expected}, received ${textOf(converted[field])})`,
      )
  }
  for (const [field, title] of [
    ['name', 'name'],
    ['namespace', 'namespace'],
    ['uid', 'UID'],
  ] as const) {
    const before = textOf(original.metadata[field])
    const after = textOf(asObject(converted['metadata'])[field])
    if (before !== after) throw failed(`returned invalid object: must have the same ${title}: ${before} != ${after}`)
  }
}

function textMap(field: string, value: unknown): Record<string, Record<string, string>> {
  if (value === undefined || value === null) return {}
  if (!isObject(value) || Object.values(value).some((item) => typeof item !== 'string'))
    throw failed(`returned invalid metadata: metadata.${field} must map names to strings`)
  return Object.keys(value).length === 0 ? {} : { [field]: value as Record<string, string> }
}
