/**
 * Handles the creation and approval of CertificateSigningRequests. The server records the requester. Approvers write
 * conditions through the `approval` subresource, which keeps the spec and the rest of the status `[k8s certificates
 * strategy]`.
 */

import { describeUser, type UserInfo } from '../auth/user.ts'
import { formatTime } from '../registry/core.ts'
import { createObject } from '../registry/create-object.ts'
import type { StoredObject } from '../registry/resource-definition.ts'
import { updateObject } from '../registry/update-object.ts'
import { viewOf } from '../registry/view.ts'
import { isObject, type JsonObject } from '../schema/json.ts'
import { type Answer, type ApiRequest, currentEntry, findingsOf, isDryRun, type OptionsKind } from './api-request.ts'
import { callerOf } from './caller.ts'
import { ownersOf } from './field-manager.ts'
import { patched, readPatch } from './patch-object.ts'
import { readObject } from './read-body.ts'
import { type RunWrite, writeInTurns } from './write-in-turns.ts'
import { answerWritten } from './write-object.ts'

export const createSigningRequest = writeInTurns(async (request, run) => {
  const { core, definition, namespace, query, http, user } = request
  const findings = findingsOf(query, 'CreateOptions')
  const dryRun = isDryRun(query, 'CreateOptions')
  const body = askedBy(user, await readObject(http, findings, definition.kind))
  const owners = await ownersOf(request, 'CreateOptions')
  const caller = callerOf(request)
  const written = await run(createObject(core, { definition, namespace, findings, dryRun, owners, caller }, body))
  return { ...(await answerWritten(request, 201, written)), warnings: findings.warnings() }
})

/** Sets the requester in the spec, replacing any values that the client sent. */
function askedBy(user: UserInfo, body: unknown): unknown {
  if (!isObject(body) || !isObject(body['spec'])) return body
  const { username: _name, uid: _uid, groups: _groups, extra: _extra, ...spec } = body['spec']
  return { ...body, spec: { ...spec, ...describeUser(user) } }
}

export const updateApproval = writeInTurns(async (request, run) => {
  const { definition, query, http } = request
  const findings = findingsOf(query, 'UpdateOptions')
  const body = await readObject(http, findings, definition.kind)
  return await writeApproval(request, run, 'UpdateOptions', () => body)
})

export const patchApproval = writeInTurns(async (request, run) => {
  const apply = await readPatch(request, request.definition, findingsOf(request.query, 'PatchOptions'))
  return await writeApproval(request, run, 'PatchOptions', (current) => patched(apply, current))
})

async function writeApproval(
  request: ApiRequest,
  run: RunWrite,
  options: OptionsKind,
  change: (current: StoredObject) => unknown,
): Promise<Answer> {
  const { core, definition, namespace, query } = request
  const findings = findingsOf(query, options)
  const dryRun = isDryRun(query, options)
  const owners = await ownersOf(request, options)
  const current = currentEntry(request)
  const view = viewOf(definition, current)
  const body = onlyConditions(change(view.copy()), view.object, formatTime(core.now()))
  const write = { definition, namespace, findings, dryRun, owners, caller: callerOf(request) }
  const isPatch = options === 'PatchOptions'
  const written = await run(updateObject(core, { ...write, current, target: 'status', isPatch }, body))
  return { ...(await answerWritten(request, 200, written)), warnings: findings.warnings() }
}

function onlyConditions(body: unknown, old: StoredObject, now: string): unknown {
  if (!isObject(body)) return body
  const before = isObject(old['status']) ? old['status'] : {}
  const { conditions } = isObject(body['status']) ? body['status'] : {}
  const { conditions: _replaced, ...kept } = before
  if (!Array.isArray(conditions))
    return { ...body, status: { ...kept, ...(conditions === undefined ? {} : { conditions }) } }
  const known = Array.isArray(before['conditions']) ? before['conditions'].filter(isObject) : []
  const dated = conditions.map((condition: unknown) =>
    isObject(condition) ? withTimes(condition, known, now) : condition,
  )
  return { ...body, status: { ...kept, conditions: dated } }
}

/**
 * Fills in the timestamps that a condition lacks. A missing `lastTransitionTime` gets its previous value if the
 * condition's status is unchanged.
 */
function withTimes(condition: JsonObject, known: readonly JsonObject[], now: string): JsonObject {
  const same = known.find(({ type, status }) => type === condition['type'] && status === condition['status'])
  return {
    ...condition,
    lastUpdateTime: condition['lastUpdateTime'] ?? now,
    lastTransitionTime: condition['lastTransitionTime'] ?? same?.['lastTransitionTime'] ?? now,
  }
}
