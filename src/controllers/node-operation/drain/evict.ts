/**
 * Evicts or deletes one pod. Both requests carry its UID, so they never affect a new pod with the same name. API errors
 * are returned as answers for the planner, not thrown.
 */

import { PODS } from '../../../api/builtin/pod.ts'
import { assertNever } from '../../../base/assert-never.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { DrainAction, EvictionAnswer } from '../../../core/drain/model.ts'
import type { PodRef } from '../../../core/drain/pod.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { isKubeError, type KubeError } from '../../../kube/errors.ts'

export async function endPod(client: KubeClient, action: DrainAction): Promise<EvictionAnswer> {
  const { pod } = action
  try {
    if (action.kind === 'Evict')
      await evict(client, pod, omitUndefined({ gracePeriodSeconds: action.gracePeriodSeconds }))
    else await client.delete(PODS, pod, { uid: pod.uid, gracePeriodSeconds: action.gracePeriodSeconds })
    return { answer: 'Accepted', message: 'accepted' }
  } catch (error) {
    if (!isKubeError(error)) throw error
    const response = answerOf(error)
    return isUnsure(response) ? await confirmWithPod(client, pod, response) : response
  }
}

/**
 * Sends a dry-run eviction, which PodDisruptionBudgets and webhooks evaluate without any effect. The answer holds for
 * this pod alone, and does not account for other evictions.
 */
export async function tryEviction(client: KubeClient, pod: PodRef): Promise<EvictionAnswer> {
  try {
    await evict(client, pod, { dryRun: ['All'] })
    return { answer: 'Accepted', message: 'would be accepted' }
  } catch (error) {
    if (!isKubeError(error)) throw error
    return answerOf(error)
  }
}

interface EvictOptions {
  readonly gracePeriodSeconds?: number
  readonly dryRun?: readonly ['All']
}

async function evict(client: KubeClient, { namespace, name, uid }: PodRef, options: EvictOptions): Promise<void> {
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(name)}/eviction`
  const deleteOptions = { preconditions: { uid }, ...options }
  // Admission webhooks learn of a dry run only from the URL. Without it, they act as on a real eviction.
  await client.raw('POST', options.dryRun === undefined ? path : `${path}?dryRun=All`, {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { namespace, name },
    deleteOptions,
  })
}

/** Reports whether a response leaves open what happened to the pod, so that the pod must be read again. */
const isUnsure = ({ answer }: EvictionAnswer): boolean => answer === 'Conflict' || answer === 'NoAnswer'

async function confirmWithPod(
  client: KubeClient,
  { namespace, name, uid }: PodRef,
  response: EvictionAnswer,
): Promise<EvictionAnswer> {
  try {
    const { metadata } = await client.get(PODS, { namespace, name })
    if (metadata.uid !== uid) return { answer: 'OtherPod', message: `${namespace}/${name} is another pod now` }
    if (metadata.deletionTimestamp !== undefined) return { answer: 'Accepted', message: 'it is ending' }
    return response
  } catch (error) {
    if (isKubeError(error, 'NotFound')) return { answer: 'Gone', message: 'it is gone' }
    if (isKubeError(error)) return response
    throw error
  }
}

function answerOf(error: KubeError): EvictionAnswer {
  const { retryAfterSeconds, message = error.message } = error.details
  return omitUndefined({
    answer: kindOf(error),
    message,
    retryAfterMs: retryAfterSeconds === undefined ? undefined : retryAfterSeconds * 1000,
  })
}

function kindOf(error: KubeError): EvictionAnswer['answer'] {
  const has = (cause: string) => (error.details.causes ?? []).some(({ reason }) => reason === cause)
  const { code } = error
  switch (code) {
    case 'NotFound':
    case 'Gone':
      return error.details.kind === undefined ? 'Denied' : 'Gone'
    case 'Conflict':
    case 'AlreadyExists':
      return 'Conflict'
    case 'TooManyRequests':
      return has('DisruptionBudget') ? 'Budget' : tooManyRequests(error)
    case 'Forbidden':
      return forbidden(error, has('NamespaceTerminating'))
    // The next attempt has renewed credentials.
    case 'Unauthorized':
    case 'Unreachable':
    case 'Timeout':
      return 'NoAnswer'
    case 'TooLarge':
    case 'ServerError':
      return 'ServerError'
    // Kobe's request is well-formed, so these errors come from an admission webhook. Such a webhook may move the pod itself.
    case 'BadRequest':
    case 'Invalid':
    case 'Unknown':
      return 'Denied'
    default:
      return assertNever(code)
  }
}

/**
 * Classifies a 429 that no budget has caused. Webhooks such as KubeVirt's refuse with this code so that `kubectl drain`
 * tries again. Only the words that the API server puts before their message tell them from throttling.
 */
const tooManyRequests = ({ details }: KubeError): EvictionAnswer['answer'] =>
  details.message?.startsWith('admission webhook "') ? 'Denied' : 'Throttled'

/**
 * Classifies a 403 response to an eviction. Only a missing RBAC permission counts as `Forbidden`, which ends the drain.
 * The other sources of a 403 are told apart by its details: a webhook names no resource, a ValidatingAdmissionPolicy
 * adds a cause, and a PodDisruptionBudget with too many pending evictions names itself.
 */
function forbidden({ details }: KubeError, isTerminating: boolean): EvictionAnswer['answer'] {
  if (isTerminating) return 'NamespaceTerminating'
  if (details.kind === 'poddisruptionbudget') return 'Budget'
  return details.kind === 'pods' && !details.causes?.length ? 'Forbidden' : 'Denied'
}
