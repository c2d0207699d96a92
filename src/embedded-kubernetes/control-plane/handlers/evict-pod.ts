/**
 * Handles `POST pods/NAME/eviction`, a deletion that a PodDisruptionBudget may refuse. The decision is based on the
 * budget's status. An eviction that counts against the budget decrements `disruptionsAllowed` at once, so that two
 * callers cannot use the same allowed disruption.
 */

import { type LabelSelector, selectorMatches } from '../../../base/label-selector.ts'
import { hasCondition } from '../builtin/fields.ts'
import { ApiError, badRequest } from '../errors.ts'
import { formatTime } from '../registry/core.ts'
import { checkPreconditions, deleteObject } from '../registry/delete-object.ts'
import { storageName } from '../registry/kind-traits.ts'
import type { StoredObject } from '../registry/resource-definition.ts'
import { isObject, type JsonObject } from '../schema/json.ts'
import type { Entry } from '../store/entry.ts'
import { type Answer, type ApiRequest, currentEntry, isDryRun, jsonAnswer } from './api-request.ts'
import { deleteOptionsOf } from './delete-options.ts'
import { readObject } from './read-body.ts'

const BUDGETS = 'poddisruptionbudgets.policy'

export async function handleEviction(request: ApiRequest): Promise<Answer> {
  const { core, definition, http, query } = request
  const body = await readObject(http)
  const meta = isObject(body) && isObject(body['metadata']) ? body['metadata'] : {}
  if (meta['name'] !== request.name) throw badRequest('name in URL does not match name in Eviction object')
  const given = isObject(body) && isObject(body['deleteOptions']) ? deleteOptionsOf(body['deleteOptions']) : {}
  const options = isDryRun(query, 'CreateOptions') ? { ...given, dryRun: true } : given
  const current = currentEntry(request)
  if (needsBudget(current.object)) spendBudget(request, current, options.dryRun === true)
  checkPreconditions(definition, current.object.metadata, options)
  const { resourceVersion: _checked, ...rest } = options
  deleteObject(core, definition, options.dryRun === true ? current : markEvicted(request, current), rest)
  return jsonAnswer(201, { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', code: 201 })
}

/** Adds the `DisruptionTarget` condition to the pod, which tells its watchers why it is being removed. */
function markEvicted({ core, definition }: ApiRequest, current: Entry): Entry {
  const pod = current.copy()
  if (pod.metadata.deletionTimestamp !== undefined) return current
  const status = isObject(pod['status']) ? pod['status'] : {}
  const conditions: unknown[] = Array.isArray(status['conditions']) ? status['conditions'] : []
  const others = conditions.filter((one) => !isObject(one) || one['type'] !== 'DisruptionTarget')
  const target = {
    type: 'DisruptionTarget',
    status: 'True',
    lastProbeTime: null,
    lastTransitionTime: formatTime(core.now()),
    reason: 'EvictionByEvictionAPI',
    message: 'Eviction API: evicting',
  }
  pod['status'] = { ...status, conditions: [...others, target] }
  return core.store.put(storageName(definition), current.key, pod, current)
}

/**
 * Returns true if a PodDisruptionBudget must be checked before the pod is evicted. Evicting a pod that is pending,
 * finished or already terminating is not a disruption `[k8s eviction]`.
 */
function needsBudget(pod: StoredObject): boolean {
  const phase = isObject(pod['status']) ? pod['status']['phase'] : undefined
  const idle = phase === 'Succeeded' || phase === 'Failed' || phase === 'Pending' || phase === undefined
  return !idle && pod.metadata.deletionTimestamp === undefined
}

/**
 * Uses up one allowed disruption of the PodDisruptionBudget that covers the pod, if there is one. A dry run uses none,
 * and an unready pod may need none.
 * @throws ApiError 429 if a disruption is needed and the budget allows none now, and 500 if more than one budget covers
 * the pod.
 */
function spendBudget({ core, namespace = '', name = '' }: ApiRequest, pod: Entry, dryRun: boolean): void {
  const budgets = [...core.store.collection(BUDGETS).entries(`${namespace}/`)].filter((budget) =>
    covers(budget.object, pod.object),
  )
  const [budget] = budgets
  if (budget === undefined) return
  if (budgets.length > 1) {
    throw new ApiError(
      500,
      'InternalError',
      'Internal error occurred: This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.',
    )
  }
  const object = budget.copy()
  const status: JsonObject = isObject(object['status']) ? object['status'] : {}
  if (!hasCondition(pod.object, 'Ready') && sparesUnready(object, status)) return
  const allowed = status['disruptionsAllowed']
  if (isBehind(object, status) || typeof allowed !== 'number' || allowed <= 0) throw budgetExhausted(object, status)
  if (dryRun) return
  const disrupted = isObject(status['disruptedPods']) ? status['disruptedPods'] : {}
  object['status'] = {
    ...status,
    ...(allowed === 1 ? { conditions: exhaustedConditions(object, status, formatTime(core.now())) } : {}),
    disruptionsAllowed: allowed - 1,
    disruptedPods: { ...disrupted, [name]: formatTime(core.now()) },
  }
  core.store.put(BUDGETS, budget.key, object, budget)
}

/**
 * Returns true if an unready pod may be evicted without using up a disruption: the budget has enough healthy pods, or
 * its policy is `AlwaysAllow` `[k8s unhealthyPodEvictionPolicy]`.
 */
function sparesUnready(budget: StoredObject, status: JsonObject): boolean {
  const policy = isObject(budget['spec']) ? budget['spec']['unhealthyPodEvictionPolicy'] : undefined
  if (policy === 'AlwaysAllow') return true
  const desired = Number(status['desiredHealthy'] ?? 0)
  return desired > 0 && Number(status['currentHealthy'] ?? 0) >= desired
}

/** Reports whether the status is from an older generation. */
function isBehind({ metadata }: StoredObject, status: JsonObject): boolean {
  return Number(status['observedGeneration'] ?? 0) < (metadata.generation ?? 0)
}

/** Returns the conditions of a budget whose last allowed disruption was just used. */
function exhaustedConditions({ metadata }: StoredObject, status: JsonObject, time: string): unknown[] {
  const conditions: unknown[] = Array.isArray(status['conditions']) ? status['conditions'] : []
  const others = conditions.filter((one) => !isObject(one) || one['type'] !== 'DisruptionAllowed')
  const type = 'DisruptionAllowed'
  const reason = 'InsufficientPods'
  const observedGeneration = metadata.generation
  return [...others, { type, status: 'False', observedGeneration, lastTransitionTime: time, reason, message: '' }]
}

function covers(budget: StoredObject, pod: StoredObject): boolean {
  const selector = isObject(budget['spec']) ? budget['spec']['selector'] : undefined
  return isObject(selector) && selectorMatches(selector as LabelSelector, pod.metadata.labels ?? {})
}

function budgetExhausted(budget: StoredObject, status: JsonObject): ApiError {
  const behind = isBehind(budget, status)
  return new ApiError(429, 'TooManyRequests', "Cannot evict pod as it would violate the pod's disruption budget.", {
    details: {
      causes: [
        {
          reason: 'DisruptionBudget',
          message: `The disruption budget ${budget.metadata.name} ${refusal(status, behind)}`,
        },
      ],
      ...(behind ? { retryAfterSeconds: 10 } : {}),
    },
  })
}

/**
 * Returns the end of the message that explains why a budget refuses an eviction. It gives the pod counts only if the
 * budget has no healthy pod to spare.
 */
function refusal(status: JsonObject, behind: boolean): string {
  if (behind) return 'is still being processed by the server.'
  const needed = Number(status['desiredHealthy'] ?? 0)
  const healthy = Number(status['currentHealthy'] ?? 0)
  if (healthy > needed) return 'does not allow evicting pods currently'
  return `needs ${needed} healthy pods and has ${healthy} currently`
}
