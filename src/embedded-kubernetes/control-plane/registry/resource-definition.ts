/** Describes one served resource in one API version, for discovery, OpenAPI, storage, validation and printing. */

import type { ConversionWebhook } from '../admission/webhook/access.ts'
import type { Field, Rule, UpdateRule } from '../builtin/validation/field.ts'
import type { ResolveRef, Schema } from '../schema/schema.ts'

export interface ResourceDefinition {
  readonly group: string
  readonly version: string
  readonly kind: string
  readonly listKind: string
  readonly plural: string
  readonly singular: string
  readonly shortNames: readonly string[]
  readonly categories: readonly string[]
  readonly namespaced: boolean
  /** The supported verbs, out of create, delete, deletecollection, get, list, patch, update and watch. A review kind has only create. */
  readonly verbs: readonly string[]
  readonly subresources: Subresources
  /** Returns the schema of the whole object. It is loaded on first use, because built-in schemas are large. */
  schema(): Schema
  readonly resolve: ResolveRef
  readonly columns: readonly PrinterColumn[]
  readonly origin: 'builtin' | 'custom'
  /** The warning that is sent to clients that use this version. */
  readonly deprecationWarning?: string
  /** The API version in which objects are stored. Objects written in other versions are converted to it. */
  readonly storageVersion: string
  /** Whether unknown fields are dropped. That is always so for a built-in kind, and for a custom kind unless its CRD preserves them. */
  readonly prune: boolean
  /** The field paths that a field selector may use, besides `metadata.name` and `metadata.namespace`. */
  readonly selectableFields: readonly string[]
  /** Returns the function that computes a selectable field, or undefined if the field is read directly from its path. */
  readonly selectableValue?: (path: string) => ((object: unknown) => string) | undefined
  /** Converts objects to and from their stored form. It is set for a built-in version whose objects are stored in another form. */
  readonly conversion?: StorageConversion
  /** Returns the schema of the storage version. It is set only for the other versions of a custom kind. */
  readonly storageSchema?: () => Schema
  /** The versions that the CRD lists but does not serve. An object's `managedFields` may still refer to them. */
  readonly unservedVersions?: readonly ResourceDefinition[]
  /** The webhook that converts between the versions of a custom kind, if its CRD has one. */
  readonly conversionWebhook?: ConversionWebhook
  /** Other versions of a custom kind that only its webhook can convert from and to this one. */
  readonly webhookVersions?: ReadonlySet<string>
  /** The behaviour of a kind beyond its schema. A CRD does not define any. */
  readonly strategy?: Strategy
}

/**
 * Converts objects between a served version and the storage version. Both functions return a whole object with the
 * other apiVersion, and do not modify their argument.
 */
export interface StorageConversion {
  fromStorage(stored: StoredObject): StoredObject
  toStorage(object: StoredObject): StoredObject
}

export interface Subresources {
  /**
   * Whether the resource has a `/status` subresource. If so, writes to the main resource ignore `status`, and writes to
   * `/status` ignore the spec.
   */
  readonly status?: boolean
  readonly scale?: {
    readonly specReplicasPath: string
    readonly statusReplicasPath: string
    readonly labelSelectorPath?: string
  }
  /**
   * The other subresources by name, such as `eviction`, `binding`, `token`, `log` or `approval`, each with the kind of
   * its body and its verbs.
   */
  readonly other?: Readonly<Record<string, { group: string; version: string; kind: string; verbs: readonly string[] }>>
}

export interface PrinterColumn {
  readonly name: string
  readonly type: string
  readonly format?: string
  readonly description?: string
  /** A column with priority 0 is always shown, and one with a higher priority only with `-o wide`. */
  readonly priority?: number
  /** The path of the value, for a column of a custom kind. */
  readonly jsonPath?: string
  /** Computes the value, for a column of a built-in kind. `now` is in epoch milliseconds. */
  readonly value?: (object: StoredObject, now: number) => string | number | boolean | null
}

/** The hooks of a built-in kind. They modify `object` in place, and the validation hooks report errors to their `Field`. */
export interface Strategy {
  /** Normalizes the fields of a body, except its metadata, to their stored form. Runs before any validation. */
  toKeptForm?(fields: Record<string, unknown>): void
  /**
   * Does the part of `prepareForCreate` whose result mutating admission must see. It runs only if mutating admission
   * applies to the request.
   */
  prepareForAdmission?(object: StoredObject): void
  /** Fills in what kube-apiserver sets on create: defaults that depend on other fields, allocated values and the status phase. */
  prepareForCreate?(object: StoredObject): void
  prepareForUpdate?(object: StoredObject, old: StoredObject): void
  /** Fills in default values, on create and on update. */
  defaults?(object: StoredObject): void
  /**
   * Validates the object on create, on update, and when it is loaded from a file. A new rule must use `Field.onWrite`,
   * which skips it on load, because files from earlier releases may contain objects that break it.
   */
  readonly validate?: Rule
  readonly validateUpdate?: UpdateRule
  readonly validateCreate?: Rule
  /** This hook, `validateStatus` and `validateStatusUpdate` run for writes to the status. */
  prepareForStatus?(object: StoredObject, old: StoredObject, write: StatusWrite): void
  readonly validateStatus?: Rule
  validateStatusUpdate?(next: Field, old: Field, subresource: string): void
  /** The separately writable parts of the spec, by subresource name. */
  readonly parts?: Readonly<Record<string, SpecPart>>
}

interface StatusWrite {
  readonly subresource: string
  readonly time: string
}

/**
 * A part of the spec that has its own subresource, such as a pod's `ephemeralcontainers`. A write to that subresource
 * ignores the rest of the body.
 */
export interface SpecPart {
  /** Copies this part from the spec that the client `sent` into `spec`. */
  take(spec: Record<string, unknown>, sent: unknown): void
  readonly validateUpdate: UpdateRule
}

/** A stored object. Fields other than apiVersion, kind and metadata depend on the kind. */
export interface StoredObject {
  apiVersion: string
  kind: string
  metadata: StoredMeta
  [field: string]: unknown
}

export interface StoredMeta {
  name: string
  namespace?: string
  uid: string
  resourceVersion: string
  generation?: number
  generateName?: string
  creationTimestamp: string
  deletionTimestamp?: string
  deletionGracePeriodSeconds?: number
  labels?: Record<string, string>
  annotations?: Record<string, string>
  finalizers?: string[]
  ownerReferences?: Array<{
    apiVersion: string
    kind: string
    name: string
    uid: string
    controller?: boolean
    blockOwnerDeletion?: boolean
  }>
  managedFields?: unknown[]
}

/** Returns the `apiVersion` for a group and version, such as `v1` or `apps/v1`. */
export function apiVersionOf(group: string, version: string): string {
  return group === '' ? version : `${group}/${version}`
}
