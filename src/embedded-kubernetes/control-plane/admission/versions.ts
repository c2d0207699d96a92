/** Converts a request's objects to and from the API version that a webhook or policy matched, which may differ from the requested one. */

import type { WriteCore } from '../registry/core.ts'
import type { ResourceDefinition, StoredObject } from '../registry/resource-definition.ts'
import { toStorageVersion, viewOf } from '../registry/view.ts'
import { convertOne } from '../registry/webhook-conversion.ts'
import { cloneJson } from '../schema/json.ts'
import { Entry } from '../store/entry.ts'
import { isOwnKind, type Match } from './match.ts'
import type { AdmissionHost, AdmissionRequest, Mutation } from './plugin.ts'

/**
 * Returns the request with `object` and `oldObject` converted to the matched API version. Its other fields stay as they
 * were requested.
 * @throws ApiError 500 if the conversion fails
 */
export async function inVersion(
  host: AdmissionHost,
  request: AdmissionRequest,
  match: Match,
): Promise<AdmissionRequest> {
  if (!needsConversion(request, match)) return request
  const show = (object: StoredObject | undefined) =>
    object && convert(coreFor(host, request), object, request.definition, match.definition)
  return { ...request, object: await show(request.object), oldObject: await show(request.oldObject) }
}

/**
 * Converts `object` from the matched API version back to the requested one, and passes it to `request.replace`.
 * @throws ApiError 400 if it cannot be decoded, or 500 if the conversion fails
 */
export async function replaceFrom(
  host: AdmissionHost,
  request: Mutation,
  match: Match,
  object: unknown,
): Promise<boolean> {
  if (!needsConversion(request, match)) return request.replace(object)
  const core = coreFor(host, request)
  return request.replace(await convert(core, object as StoredObject, match.definition, request.definition))
}

function needsConversion(request: AdmissionRequest, match: Match): boolean {
  return isOwnKind(request) && (match.kind.version !== request.kind.version || match.kind.group !== request.kind.group)
}

const coreFor = ({ core }: AdmissionHost, request: AdmissionRequest): WriteCore => ({
  ...core,
  warn: (text) => request.warn(text),
})

async function convert(
  core: WriteCore,
  object: StoredObject,
  from: ResourceDefinition,
  to: ResourceDefinition,
): Promise<StoredObject> {
  if (from.conversionWebhook !== undefined) return await convertOne(core, from, object, to.version)
  const stored = from.origin === 'custom' ? object : toStorageVersion(from, cloneJson(object))
  return viewOf(to, new Entry('', 0, JSON.stringify(stored))).object
}
