/** Defaults, prepares and validates a CustomResourceDefinition when it is written, beyond what its schema does. */
import { ensureFields, fieldsAt } from '../builtin/fields.ts'
import { isObject, type JsonObject } from '../schema/json.ts'
import type { FieldError } from '../schema/schema.ts'
import type { ResourceDefinition, StoredObject, Strategy } from './resource-definition.ts'

/** Adds the write strategy to the built-in CRD definition. `modules` must be loaded before any CRD is written. */
export function withCrdStrategy(definition: ResourceDefinition, modules: () => CrdModules): ResourceDefinition {
  const strategy: Strategy = {
    ...definition.strategy,
    prepareForCreate: (crd) => {
      crd['status'] = {
        acceptedNames: { plural: '', kind: '' },
        storedVersions: storageVersions(crd).slice(0, 1),
      }
    },
    prepareForUpdate: (crd) => keepStoredVersions(crd),
    prepareForStatus: (crd) => {
      const status = ensureFields(crd, 'status')
      status['acceptedNames'] = { plural: '', kind: '', ...fieldsAt(status, 'acceptedNames') }
      status['storedVersions'] ??= storageVersions(crd)
    },
    defaults: (crd) => {
      definition.strategy?.defaults?.(crd)
      fillDefaults(crd)
    },
    // An empty resourceVersion means a create. Updates are validated against the old object in `validateUpdate`.
    validate(crd) {
      if (crd.get('metadata.resourceVersion').isEmpty)
        crd.check((value) => modules().validateCrd(value as StoredObject))
    },
    validateUpdate: (crd, old) =>
      crd.check((value) => modules().validateCrd(value as StoredObject, old.value as StoredObject)),
  }
  return { ...definition, strategy }
}

function specOf(crd: StoredObject): JsonObject {
  return isObject(crd['spec']) ? crd['spec'] : {}
}

function fillDefaults(crd: StoredObject): void {
  const spec = specOf(crd)
  const { names } = spec
  if (isObject(names) && typeof names['kind'] === 'string') {
    names['singular'] ??= names['kind'].toLowerCase()
    names['listKind'] ??= `${names['kind']}List`
  }
  spec['conversion'] ??= { strategy: 'None' }
  // `conditions` is always serialized, as null if there are none yet.
  const { status } = crd
  if (isObject(status)) status['conditions'] ??= null
}

function storageVersions(crd: StoredObject): string[] {
  const { versions } = specOf(crd)
  if (!Array.isArray(versions)) return []
  return versions.flatMap((version: unknown) =>
    isObject(version) && version['storage'] === true && typeof version['name'] === 'string' ? [version['name']] : [],
  )
}

/**
 * Adds the current storage version to `status.storedVersions`. Earlier versions stay there until a user has migrated
 * their objects and removed them.
 */
function keepStoredVersions(crd: StoredObject): void {
  const status = isObject(crd['status']) ? crd['status'] : {}
  const before = Array.isArray(status['storedVersions']) ? (status['storedVersions'] as string[]) : []
  crd['status'] = { ...status, storedVersions: [...new Set([...before, ...storageVersions(crd)])] }
}

/** The functions that validate CRDs and turn them into resource definitions. They are loaded with the first CRD, to keep the start fast. */
export interface CrdModules {
  readonly validateCrd: (crd: StoredObject, old?: StoredObject) => FieldError[]
  readonly definitionsOfCrd: (crd: StoredObject) => ResourceDefinition[]
}

export async function loadCrdModules(): Promise<CrdModules> {
  const [{ validateCrd }, { definitionsOfCrd }] = await Promise.all([
    import('../crd/validate-crd.ts'),
    import('../crd/definitions.ts'),
  ])
  return { validateCrd, definitionsOfCrd }
}
