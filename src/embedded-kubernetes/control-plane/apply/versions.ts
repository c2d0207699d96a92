/** The other versions of a kind, in which some of an object's managers may have written. */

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
  /** @throws VersionError */
  convert(object: JsonObject): JsonObject
}

/** Returns undefined for a version that is gone, whose managers are then dropped. */
export type Versions = (apiVersion: string) => KindVersion | undefined

/** For most kinds, converting an object between versions changes only its `apiVersion`. */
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
  // The object comes from the store or was decoded, so it has its type and metadata.
  const whole = object as StoredObject
  const stored = source?.conversion?.toStorage(whole) ?? whole
  const converted = target.conversion?.fromStorage(stored) ?? stored
  // Without a webhook, nothing drops or converts the fields that this version does not have.
  const misfits = target.origin === 'custom' && !target.conversionWebhook && misfitsOf(objectType(target), converted)
  if (misfits) throw new VersionError(misfits)
  return { ...converted, apiVersion: apiVersionOf(target.group, target.version) }
}

/** An object does not fit the version in which one of its managers wrote. */
export class VersionError extends FieldsError {}

/** Puts `what` before the message of a VersionError, as kube-apiserver does. */
export function converting<T>(what: string, work: () => T): T {
  try {
    return work()
  } catch (error) {
    throw error instanceof VersionError ? new VersionError(`${what}: ${error.message}`) : error
  }
}
