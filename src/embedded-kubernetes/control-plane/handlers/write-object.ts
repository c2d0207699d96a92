/** Handles `POST` (create) and `PUT` (update) of an object. */

import { createObject } from '../registry/create-object.ts'
import { storageName } from '../registry/kind-traits.ts'
import { type UpdateRequest, updateAbsent, updateObject } from '../registry/update-object.ts'
import type { Written } from '../registry/write-request.ts'
import { Entry, keyOf } from '../store/entry.ts'
import { nextTurn } from '../turns.ts'
import { type Answer, type ApiRequest, findingsOf, isDryRun } from './api-request.ts'
import { callerOf } from './caller.ts'
import { answerObject } from './encode.ts'
import { ownersOf } from './field-manager.ts'
import { readObject } from './read-body.ts'
import { type RunWrite, writeInTurns } from './write-in-turns.ts'

const LARGE_LENGTH = 1024 * 1024

export const handleCreate = writeInTurns(create)
export const handleUpdate = writeInTurns(update)

async function create(request: ApiRequest, run: RunWrite): Promise<Answer> {
  const { core, definition, namespace, query, http } = request
  const findings = findingsOf(query, 'CreateOptions', definition.origin === 'builtin')
  const dryRun = isDryRun(query, 'CreateOptions')
  const body = await readObject(http, findings, definition.kind)
  const owners = await ownersOf(request, 'CreateOptions')
  const caller = callerOf(request)
  const written = await run(createObject(core, { definition, namespace, findings, dryRun, owners, caller }, body))
  return { ...(await answerWritten(request, 201, written)), warnings: findings.warnings() }
}

async function update(request: ApiRequest, run: RunWrite): Promise<Answer> {
  const { core, definition, namespace, name = '', query, http } = request
  const findings = findingsOf(query, 'UpdateOptions', definition.origin === 'builtin')
  const dryRun = isDryRun(query, 'UpdateOptions')
  const body = await readObject(http, findings, definition.kind)
  const owners = await ownersOf(request, 'UpdateOptions')
  const write = { definition, namespace, findings, dryRun, owners, caller: callerOf(request) }
  const current = core.store.get(storageName(definition), keyOf(namespace, name))
  const target = targetOf(request)
  if (current === undefined) {
    const created = await run(updateAbsent(core, { ...write, name, target }, body))
    return { ...(await answerWritten(request, 201, created)), warnings: findings.warnings() }
  }
  const written = await run(updateObject(core, { ...write, current, target, isPatch: false }, body))
  return { ...(await answerWritten(request, 200, written)), warnings: findings.warnings() }
}

export function targetOf({ definition, subresource = '' }: ApiRequest): UpdateRequest['target'] {
  return subresource === 'status' || subresource === 'finalize'
    ? subresource
    : (definition.strategy?.parts?.[subresource] ?? 'object')
}

/** Responds with the written object. The result of a dry run is encoded like a stored object. */
export async function answerWritten(request: ApiRequest, status: number, written: Written): Promise<Answer> {
  const { object, entry } = written
  // Storing a large object has already blocked the event loop for a while, so other requests may run before the response is encoded.
  if (entry !== undefined && entry.text.length > LARGE_LENGTH) await nextTurn()
  return await answerObject(
    request,
    status,
    entry ?? new Entry(keyOf(object.metadata.namespace, object.metadata.name), 0, dryRunText(object), undefined),
  )
}

function dryRunText(object: Written['object']): string {
  const { resourceVersion, ...metadata } = object.metadata
  return JSON.stringify({ ...object, metadata: resourceVersion === '' ? metadata : object.metadata })
}
