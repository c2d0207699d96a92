/**
 * Converts between the versions of a custom kind that has a conversion webhook. `viewOf` is synchronous, so code that
 * reads such a kind calls `prepareViews` first. Each request asks the webhook again, as in kube-apiserver, so a
 * corrected webhook takes effect at once.
 */

import { awaited, type Steps } from '../../../base/steps.ts'
import { ApiError } from '../errors.ts'
import type { Entry } from '../store/entry.ts'
import type { WriteCore } from './core.ts'
import type { Registry } from './registry.ts'
import { apiVersionOf, type ResourceDefinition, type StoredObject } from './resource-definition.ts'
import { needsWebhook, rememberView, toStorageVersion } from './view.ts'

/** The total length of objects, in characters, at which a batch is sent to the conversion webhook. */
const BATCH_LENGTH = 1024 * 1024

const load = () => import('../admission/webhook/conversion-review.ts')

/**
 * Converts one object to `version` with the conversion webhook. `definition` may be that of the source or of the target
 * version.
 * @throws ApiError 500 if the conversion fails.
 */
export async function convertOne(
  core: WriteCore,
  definition: ResourceDefinition,
  object: StoredObject,
  version: string,
): Promise<StoredObject> {
  const [converted = object] = await (await load()).convertAll(core, { definition, objects: [object], version })
  return converted
}

/**
 * Calls the conversion webhook for the entries that need it, so that `viewOf` can then return them in the version of
 * `definition`.
 * @throws ApiError 500 if the conversion fails.
 */
export function* prepareViews(core: WriteCore, definition: ResourceDefinition, entries: Iterable<Entry>): Steps {
  if (definition.conversionWebhook === undefined) return
  let batch: Entry[] = []
  let length = 0
  for (const entry of entries) {
    if (!needsWebhook(definition, entry)) continue
    batch.push(entry)
    length += entry.text.length
    if (length < BATCH_LENGTH) continue
    yield* awaited(convertBatch(core, definition, batch))
    batch = []
    length = 0
  }
  if (batch.length > 0) yield* awaited(convertBatch(core, definition, batch))
}

async function convertBatch(core: WriteCore, definition: ResourceDefinition, entries: readonly Entry[]): Promise<void> {
  const objects = entries.map(({ object }) => object)
  const converted = await (await load()).convertAll(core, { definition, objects, version: definition.version })
  for (const [index, entry] of entries.entries()) rememberView(definition, entry, converted[index] ?? entry.copy())
}

/**
 * Converts an object to its storage version, with the conversion webhook if there is one.
 * @throws ApiError 500 if the conversion fails.
 */
export function* toStoredForm(
  core: WriteCore,
  definition: ResourceDefinition,
  object: StoredObject,
): Steps<StoredObject> {
  const { conversionWebhook, version, storageVersion } = definition
  if (conversionWebhook === undefined || version === storageVersion) return toStorageVersion(definition, object)
  return toStorageVersion(definition, yield* awaited(convertOne(core, definition, object, storageVersion)))
}

interface Versions {
  readonly registry: Pick<Registry, 'find'>
  readonly definition: ResourceDefinition
}

/** Thrown by synchronous field-ownership code that needs a webhook conversion. The catcher calls the webhook and runs that code again. */
class ConversionWanted extends Error {
  readonly key: string
  readonly object: StoredObject
  readonly version: string

  constructor(key: string, object: StoredObject, version: string) {
    super(`a conversion to ${version} is needed`)
    this.key = key
    this.object = object
    this.version = version
  }
}

/**
 * The maximum number of webhook conversions for computing the field ownership of one write. An apply needs several for
 * each API version that a field manager has used.
 */
const MAX_CONVERSIONS = 100

/**
 * Runs `work`, which computes field ownership and so must convert objects to the API version of each manager. It must
 * have no side effects, because it is restarted after each webhook conversion that it needs. If the webhook cannot be
 * reached, or if it fails and `isTolerant` is set, only the object's `apiVersion` is changed.
 */
export function acrossVersions<T>(
  core: WriteCore,
  definition: ResourceDefinition,
  isTolerant: boolean,
  work: (versions: Versions) => Steps<T>,
): Steps<T> {
  if (definition.conversionWebhook === undefined) return work({ registry: core.registry, definition })
  return withConversions(core, definition, isTolerant, work)
}

function* withConversions<T>(
  core: WriteCore,
  definition: ResourceDefinition,
  isTolerant: boolean,
  work: (versions: Versions) => Steps<T>,
): Steps<T> {
  const known = new Map<string, StoredObject>()
  const converting = (target: ResourceDefinition): ResourceDefinition => ({
    ...target,
    conversion: { toStorage: (object) => object, fromStorage: (object) => lookUp(known, object, target.version) },
  })
  const find: Registry['find'] = (...path) => {
    const found = core.registry.find(...path)
    return found && converting(found)
  }
  for (;;) {
    try {
      return yield* work({ registry: { find }, definition: converting(definition) })
    } catch (error) {
      if (!(error instanceof ConversionWanted) || known.size >= MAX_CONVERSIONS) throw error
      known.set(error.key, yield* awaited(convertWanted(core, definition, error, isTolerant)))
    }
  }
}

function lookUp(known: ReadonlyMap<string, StoredObject>, object: StoredObject, version: string): StoredObject {
  // The empty object that a create starts from is the same in every version.
  if (Object.keys(object).every((field) => field === 'apiVersion' || field === 'kind')) return object
  const key = version + JSON.stringify(object)
  const found = known.get(key)
  if (found === undefined) throw new ConversionWanted(key, object, version)
  return found
}

async function convertWanted(
  core: WriteCore,
  definition: ResourceDefinition,
  { object, version }: ConversionWanted,
  isTolerant: boolean,
): Promise<StoredObject> {
  try {
    return await convertOne(core, definition, { ...object, metadata: { ...object.metadata } }, version)
  } catch (error) {
    if (!(isTolerant ? error instanceof ApiError : (await load()).isUnreached(error))) throw error
    return { ...object, apiVersion: apiVersionOf(definition.group, version) }
  }
}
