/** Handles `DELETE` of one object and of a collection. */

import type { Steps } from '../../../base/steps.ts'
import {
  admitDeletion,
  type DeleteOptions,
  type Deletion,
  deleteObject,
  describeOptions,
} from '../registry/delete-object.ts'
import { isAnsweredWhenDeleted, storageName } from '../registry/kind-traits.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import { prepareViews } from '../registry/webhook-conversion.ts'
import { Entry, keyOf } from '../store/entry.ts'
import { StaleEntryError } from '../store/store.ts'
import { inTurns } from '../turns.ts'
import { type Answer, type ApiRequest, currentEntry, jsonAnswer } from './api-request.ts'
import { callerOf, warn } from './caller.ts'
import { readDeleteOptions } from './delete-options.ts'
import { answerList, answerObject } from './encode.ts'
import { entryFilter, selectionOf, selectPage } from './selection.ts'
import { requireClient, writeInTurns } from './write-in-turns.ts'

const PODS_STAY =
  'child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning'

export const handleDelete = writeInTurns(async (request, run) => {
  const { definition } = request
  const options = await readDeleteOptions(request)
  if (storageName(definition) === 'jobs.batch' && options.propagationPolicy === undefined)
    warn(request.response, PODS_STAY)
  if (isGivenUp(request, options)) return deleted(definition, { name: request.name ?? '' })
  const current = currentEntry(request)
  const { outcome, object } = await run(deleteNamed(request, current, options))
  if (outcome === 'pending' || isAnsweredWhenDeleted(definition)) {
    return await answerObject(request, 200, new Entry(current.key, current.revision, JSON.stringify(object)))
  }
  const { name, uid } = object.metadata
  return deleted(definition, { name, uid })
})

function* deleteNamed(request: ApiRequest, current: Entry, options: DeleteOptions): Steps<Deletion> {
  // The object is converted first, because one that cannot be converted to the request's API version must not be
  // deleted through that version.
  yield* prepareViews(request.core, request.definition, [current])
  return yield* deleteEntry(request, current, options)
}

function* deleteEntry(request: ApiRequest, current: Entry, options: DeleteOptions): Steps<Deletion> {
  const { core, definition } = request
  const caller = callerOf(request, () => describeOptions(options))
  yield* admitDeletion(core, { definition, caller, options, isListed: request.name === undefined }, current)
  return deleteObject(core, definition, current, options)
}

function deleted(definition: ResourceDefinition, object: { readonly name: string; readonly uid?: string }): Answer {
  const { name, uid } = object
  return jsonAnswer(200, {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Success',
    details: { name, ...(definition.group === '' ? {} : { group: definition.group }), kind: definition.plural, uid },
  })
}

/**
 * If the named object is corrupt in the store, discards it and returns true. It does not do so for a dry run, or if
 * there is a precondition, which cannot be checked against a corrupt object.
 */
function isGivenUp({ core, definition, namespace, name = '' }: ApiRequest, options: DeleteOptions): boolean {
  if (options.uid !== undefined || options.resourceVersion !== undefined || options.dryRun === true) return false
  return core.store.damaged.giveUp(storageName(definition), keyOf(namespace, name))
}

/** Deletes all objects that match the request's selectors, and responds with them as they were before the deletion. */
export async function handleDeleteCollection(request: ApiRequest): Promise<Answer> {
  const { core, definition, namespace, query } = request
  const options = await readDeleteOptions(request)
  const matches = selectionOf(definition, query)
  const collection = core.store.collection(storageName(definition))
  function* deleteMatching(): Steps<Entry[]> {
    const listing = { revision: core.store.revision, prefix: keyOf(namespace, ''), limit: 0, matches }
    const { entries } = yield* selectPage(core, definition, collection, listing)
    for (const entry of entries) yield* untilCurrent(() => deleteListed(entry))
    return entries
  }
  function* deleteListed(listed: Entry): Steps {
    yield
    // The object is read again, because it may have been deleted, replaced or relabelled since it was listed.
    const current = collection.get(listed.key)
    if (current?.object.metadata.uid !== listed.object.metadata.uid) return
    if (current !== listed) yield* prepareViews(core, definition, [current])
    if (entryFilter(definition, matches)(current)) yield* deleteEntry(request, current, options)
  }
  const deleted = await inTurns(deleteMatching(), (hasWaited) => hasWaited && requireClient(request))
  return await answerList(request, deleted, { resourceVersion: String(core.store.revision) })
}

function* untilCurrent(attempt: () => Steps): Steps {
  for (;;) {
    try {
      return yield* attempt()
    } catch (error) {
      if (!(error instanceof StaleEntryError)) throw error
    }
  }
}
