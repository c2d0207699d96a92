/** Executes the actions of a plan in order, and records the creations and deletions that the caches do not show yet. */

import type { DraftObject } from '../../../api/resource.ts'
import type { CreateObject, DeleteObject } from '../../../api/write.ts'
import type { Expectations } from '../../../kube/cache/expectations.ts'
import type { Writer } from '../../../kube/controller/writer.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { isNamespaceGone } from '../../../kube/events/event-recorder.ts'
import { cacheOf } from './caches.ts'
import type { ManagerDeps, Random } from './deps.ts'
import type { Action } from './plan.ts'

export interface Execution {
  readonly deps: ManagerDeps
  readonly expectations: Expectations
  /** The key of the object that is being reconciled. Its next reconcile waits until the caches show these creations and deletions. */
  readonly key: string
  readonly write: Writer
}

export async function executeActions(execution: Execution, actions: readonly Action<string>[]): Promise<void> {
  for (const action of actions) {
    if (action.kind === 'Create') await createOne(execution, action)
    else if (action.kind === 'Delete') await deleteOne(execution, action)
    else {
      const answer = await execution.write(action)
      if (answer !== undefined && action.kind !== 'Bind')
        cacheOf(execution.deps.caches, action.type.kind)?.record(answer)
    }
  }
}

async function createOne({ deps, expectations, key, write }: Execution, action: CreateObject): Promise<void> {
  const { type } = action
  const object = named(action.object, deps.random)
  const { namespace, name = '' } = object.metadata
  const expected = { kind: type.kind, namespace, name }
  expectations.expectCreated(key, expected)
  try {
    const created = await write({ ...action, object })
    if (created !== undefined) expectations.settled(key, type.kind, created)
  } catch (error) {
    if (!isKubeError(error, 'Unreachable', 'Timeout')) expectations.withdraw(key, expected)
    if (!isNamespaceGone(error)) throw error
  }
}

/** The characters for generated name suffixes. They include no vowels, so that a suffix cannot spell a word. */
const LETTERS = 'bcdfghjklmnpqrstvwxz2456789'

function named(object: DraftObject, random: Random): DraftObject {
  const { generateName, ...metadata } = object.metadata
  if (generateName === undefined || metadata.name !== undefined) return object
  const suffix = Array.from({ length: 5 }, () => LETTERS[Math.floor(random() * LETTERS.length)]).join('')
  return { ...object, metadata: { ...metadata, generateName, name: `${generateName.slice(0, 58)}${suffix}` } }
}

async function deleteOne({ expectations, key, write }: Execution, action: DeleteObject): Promise<void> {
  const { type, object } = action
  const { namespace, name, uid } = object.metadata
  const expected = { kind: type.kind, namespace, name, uid }
  if (object.metadata.deletionTimestamp === undefined) expectations.expectDeleted(key, expected)
  try {
    await write({ ...action, propagationPolicy: 'Background' })
  } catch (error) {
    if (!isKubeError(error, 'Unreachable', 'Timeout')) expectations.withdraw(key, expected)
    // A Conflict means that the name now belongs to an object with another UID, so the object to delete is already gone.
    if (!isKubeError(error, 'NotFound', 'Conflict')) throw error
  }
}
