/** One served resource in one version: what discovery, OpenAPI, storage, validation and printing need to know of it. */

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
  /** create, delete, deletecollection, get, list, patch, update, watch; a review kind has create only. */
  readonly verbs: readonly string[]
  readonly subresources: Subresources
  /** Schema of the whole object. Loaded on first use: built-in schemas are large. */
  schema(): Schema
  readonly resolve: ResolveRef
  readonly columns: readonly PrinterColumn[]
  readonly origin: 'builtin' | 'custom'
  /** Sent to clients that use this version. */
  readonly deprecationWarning?: string
  /** The version objects are stored in; the group's other versions convert to it. */
  readonly storageVersion: string
  /** Unknown fields are dropped (custom: unless preserved; built-in: always). */
  readonly prune: boolean
  /** Field paths that may be selected on, besides metadata.name and metadata.namespace. */
  readonly selectableFields: readonly string[]
  /** Returns the function that computes a selectable field, or undefined if the field is read directly from its path. */
  readonly selectableValue?: (path: string) => ((object: unknown) => string) | undefined
  /** Set for a built-in version whose objects are stored in another form. */
  readonly conversion?: StorageConversion
  /** The schema of the storage version. Set for the other versions of a custom kind. */
  readonly storageSchema?: () => Schema
  /** The versions that the CRD lists but does not serve. Managers may have written in them. */
  readonly unservedVersions?: readonly ResourceDefinition[]
  /** Set if a custom kind converts between its versions with a webhook. */
  readonly conversionWebhook?: ConversionWebhook
  /** Other versions of a custom kind that only its webhook can convert from and to this one. */
  readonly webhookVersions?: ReadonlySet<string>
  /** The behaviour of a built-in kind beyond its schema. Unset for custom kinds. */
  readonly strategy?: Strategy
}

/** Both functions return a whole object with the other apiVersion, and do not modify their argument. */
export interface StorageConversion {
  fromStorage(stored: StoredObject): StoredObject
  toStorage(object: StoredObject): StoredObject
}

export interface Subresources {
  /** The main endpoint ignores `status`, `/status` ignores everything else. */
  readonly status?: boolean
  readonly scale?: {
    readonly specReplicasPath: string
    readonly statusReplicasPath: string
    readonly labelSelectorPath?: string
  }
  /** Others by name (`eviction`, `binding`, `token`, `log`, `approval`): kind of the body, verbs. */
  readonly other?: Readonly<Record<string, { group: string; version: string; kind: string; verbs: readonly string[] }>>
}

export interface PrinterColumn {
  readonly name: string
  readonly type: string
  readonly format?: string
  readonly description?: string
  /** 0: always shown; greater: only with `-o wide`. */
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
  /** The part of `prepareForCreate` that mutating admission must see. It runs only if there is such admission. */
  prepareForAdmission?(object: StoredObject): void
  /** Fills what the real server fills on create (defaults that depend on other fields, allocated values, status phase). */
  prepareForCreate?(object: StoredObject): void
  prepareForUpdate?(object: StoredObject, old: StoredObject): void
  /** Defaults, applied on create and on update. */
  defaults?(object: StoredObject): void
  /** Runs on create, on update, and when the object is loaded from a file. See `Field.onWrite` before adding a rule. */
  readonly validate?: Rule
  readonly validateUpdate?: UpdateRule
  readonly validateCreate?: Rule
  /** These three are for writes of the status. */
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

/** A part of the spec with a subresource of its own, which ignores the rest of what it is sent. */
export interface SpecPart {
  /** Copies the part from the spec that was sent. */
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

/** `v1`, `apps/v1`: how an object names its group and version. */
export function apiVersionOf(group: string, version: string): string {
  return group === '' ? version : `${group}/${version}`
}
