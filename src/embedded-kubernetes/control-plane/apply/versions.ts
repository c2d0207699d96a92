/**
 * Gives server-side apply access to every API version of a kind, because an object's field managers may have written in
 * different versions.
 */

import type { Registry } from '../registry/registry.ts'
import type { ResourceDefinition, StoredObject } from '../registry/resource-definition.ts'
import { apiVersionOf } from '../registry/resource-definition.ts'
import type { JsonObject } from '../schema/json.ts'
import { misfitsOf } from './check-applied.ts'
import type { FieldSet } from './field-set.ts'
import { ignoredFields } from './ignored-fields.ts'
import { FieldsError } from './item-element.ts'
import { objectType, type ValueType } from './value-type.ts'

export interface KindVersion {
  readonly type: ValueType
  readonly ignored: FieldSet | undefined
  /**
   * Converts an object to this version.
   * @throws VersionError if a custom resource is converted without a webhook and does not fit this version's schema.
   */
  convert(object: JsonObject): JsonObject
}

/** Looks up one API version of a kind. Returns undefined if the version no longer exists, and its field managers are then dropped. */
export type Versions = (apiVersion: string) => KindVersion | undefined

/** Returns a lookup for the API versions of a kind. For most kinds, converting an object between versions changes only its `apiVersion`. */
export function versionsOf(
  registry: Pick<Registry, 'find'>,
  definition: ResourceDefinition,
  subresource: string,
): Versions {
  const own = apiVersionOf(definition.group, definition.version)
  const known = new Map<string, KindVersion>()
  const find: Find = (version) => (version === own ? definition : findVersion(registry, definition, version))
  return (apiVersion) => {
    const made = known.get(apiVersion)
    if (made !== undefined) return made
    const found = find(apiVersion)
    if (found === undefined) return undefined
    const version: KindVersion = {
      type: objectType(found),
      // For a custom kind, kube-apiserver ignores the status only in the version of the request.
      ignored:
        found.origin === 'custom' && subresource === '' && apiVersion !== own
          ? undefined
          : ignoredFields(found, subresource),
      convert: (object) => (object['apiVersion'] === apiVersion ? object : convertTo(found, object, find)),
    }
    known.set(apiVersion, version)
    return version
  }
}

function findVersion(
  registry: Pick<Registry, 'find'>,
  { plural, unservedVersions, conversionWebhook }: ResourceDefinition,
  apiVersion: string,
): ResourceDefinition | undefined {
  const slash = apiVersion.indexOf('/')
  const served = registry.find(apiVersion.slice(0, Math.max(slash, 0)), apiVersion.slice(slash + 1), plural)
  if (served !== undefined || conversionWebhook !== undefined) return served
  return unservedVersions?.find(({ group, version }) => apiVersionOf(group, version) === apiVersion)
}

type Find = (apiVersion: string) => ResourceDefinition | undefined

function convertTo(target: ResourceDefinition, object: JsonObject, find: Find): JsonObject {
  const { apiVersion } = object
  const source = typeof apiVersion === 'string' ? find(apiVersion) : undefined
  // The cast is safe because the object comes from the store or was decoded, so it has `apiVersion`, `kind` and `metadata`.
  const whole = object as StoredObject
  const stored = source?.conversion?.toStorage(whole) ?? whole
  const converted = target.conversion?.fromStorage(stored) ?? stored
  // Without a conversion webhook, nothing drops or converts the fields that the target version lacks, so the object is
  // checked against that version's schema.
  const misfits = target.origin === 'custom' && !target.conversionWebhook && misfitsOf(objectType(target), converted)
  if (misfits) throw new VersionError(misfits)
  return { ...converted, apiVersion: apiVersionOf(target.group, target.version) }
}

/** Thrown if an object does not fit the schema of an API version that one of its field managers used. */
export class VersionError extends FieldsError {}

/** Runs `work`. If it throws a VersionError, `what` is put before the message, as kube-apiserver does. */
export function converting<T>(what: string, work: () => T): T {
  try {
    return work()
  } catch (error) {
    throw error instanceof VersionError ? new VersionError(`${what}: ${error.message}`) : error
  }
}
