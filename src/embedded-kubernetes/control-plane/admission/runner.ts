/** Runs the loaded admission plugins on a change, in the mutating or the validating phase. */

import { atOnce, awaited, type Steps } from '../../../base/steps.ts'
import { badRequest } from '../errors.ts'
import { decodeObject, fillDefaults } from '../registry/decode-object.ts'
import { FieldFindings } from '../registry/field-findings.ts'
import type { StoredMeta, StoredObject } from '../registry/resource-definition.ts'
import { apiVersionOf } from '../registry/resource-definition.ts'
import { cloneJson, equalJson, isObject } from '../schema/json.ts'
import { AuditLog } from './audit-log.ts'
import type { AdmissionRequest, Change, Mutation, Plugin, Sender } from './plugin.ts'

export class Runner {
  readonly auditLog: AuditLog

  constructor(now: () => number) {
    this.auditLog = new AuditLog(now)
  }

  *mutate(plugins: readonly Plugin[], sender: Sender, change: Change): Steps<StoredObject | undefined> {
    let changes = 0
    let isRepeat = false
    /**
     * For each call whose `reinvocationPolicy` is IfNeeded, the value that `changes` had after it, by the call's ID.
     * The call is repeated only if `changes` has grown since.
     */
    const seen = new Map<string, number>()
    const request: Mutation & { object: StoredObject | undefined } = {
      ...this.#request(sender, change),
      replace(object) {
        const next = sender.kind === undefined ? decoded(request, object) : wrapped(object)
        if (equalJson(next, request.object)) return false
        request.object = next
        changes += 1
        return true
      },
      async invoke(id, reinvocationPolicy, call) {
        if (isRepeat && (seen.get(id) ?? changes) === changes) return
        await call()
        if (reinvocationPolicy === 'IfNeeded') seen.set(id, changes)
      },
    }
    for (const plugin of plugins) yield* finished(plugin.mutate?.(request))
    isRepeat = true
    if (changes > 0) for (const plugin of plugins) yield* finished(plugin.mutate?.(request))
    return changes === 0 ? change.object : request.object
  }

  *validate(plugins: readonly Plugin[], sender: Sender, change: Change): Steps<() => void> {
    const request = this.#request(sender, change)
    for (const plugin of plugins) yield* finished(plugin.validate?.(request))
    return () => {
      for (const plugin of plugins) plugin.commit?.(request)
    }
  }

  #request(sender: Sender, change: Change): AdmissionRequest {
    const { group, version, kind } = change.definition
    const options = sender.options(change.operation)
    return {
      ...change,
      object: change.object?.metadata?.resourceVersion === '' ? unversioned(change.object) : change.object,
      kind: sender.kind ?? { group, version, kind },
      user: sender.user,
      dryRun: options?.['dryRun'] !== undefined,
      options,
      warn: (text) => sender.warn(text),
      annotate: (key, value) => this.auditLog.annotate(sender, change, key, value),
    }
  }
}

/** Returns the object without its empty `resourceVersion`. A new object gets its resourceVersion only when it is stored. */
function unversioned({ metadata: { resourceVersion: _empty, ...metadata }, ...object }: StoredObject): StoredObject {
  return { ...object, metadata: metadata as StoredMeta }
}

function* finished(result: void | Promise<void>): Steps {
  if (result instanceof Promise) yield* awaited(result)
}

/**
 * Decodes and defaults an object that a plugin has mutated. It keeps the earlier `managedFields`, because field
 * ownership is computed before admission.
 */
function decoded({ definition, object: before }: Change, body: unknown): StoredObject {
  const { meta, fields } = atOnce(decodeObject(definition, cloneJson(body), new FieldFindings('Ignore')))
  const managedFields = before?.metadata.managedFields
  const object: StoredObject = {
    apiVersion: apiVersionOf(definition.group, definition.version),
    kind: definition.kind,
    // The cast is needed because a new object has no UID yet, and may have no name.
    metadata: { ...meta, ...(managedFields && { managedFields }) } as StoredMeta,
    ...fields,
  }
  fillDefaults(definition, object)
  return object
}

/** Accepts a mutated subresource body, such as a Scale, without decoding it. The subresource's handler validates the body itself. */
function wrapped(body: unknown): StoredObject {
  if (!isObject(body)) throw badRequest('the mutated object is not an object')
  return body as StoredObject
}
