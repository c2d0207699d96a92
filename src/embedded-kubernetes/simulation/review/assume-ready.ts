/**
 * Sets the condition Ready on the objects of the custom resources that the user has declared with `assumeReady`. No
 * controller runs in a simulated pod to set it, and clients wait for it.
 */

import type { KubeObject } from '../../../api/resource.ts'
import { ASSUMED_READY } from '../../../api/simulation-report.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { isRecord } from '../../../base/is-record.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { describeObject } from '../checks/obstacle.ts'
import { type CustomObject, typeWithStatus } from './custom-objects.ts'
import type { ClusterReview } from './review.ts'

/** Marks each current and future object of `resource` as Ready. Returns a function that stops doing so. */
export function assumeReady(client: KubeClient, review: ClusterReview, resource: string): () => Promise<void> {
  const { objects } = review
  // The writes run one at a time, so that the status of an older generation cannot overwrite that of a newer one.
  let last = Promise.resolve()
  const mark = (object: KubeObject | undefined, before?: KubeObject): void => {
    if (object !== undefined && object.metadata.generation !== before?.metadata.generation)
      last = last.then(() => markReady(client, review, resource, object))
  }
  const stop = objects.follow(resource, mark)
  for (const object of objects.list(resource)) mark(object)
  return () => {
    stop()
    return last
  }
}

async function markReady(
  client: KubeClient,
  review: ClusterReview,
  resource: string,
  { metadata }: KubeObject,
): Promise<void> {
  const { objects } = review
  const object: CustomObject | undefined = objects.get(resource, metadata.namespace, metadata.name)
  if (object === undefined) return
  const say = (message: string) => review.assumed({ subject: describeObject(object), reason: ASSUMED_READY, message })
  const type = typeWithStatus(objects, resource)
  if (type === undefined) return say(`${resource} cannot be marked Ready, because it has no status subresource`)
  const {
    uid,
    resourceVersion,
    generation: observedGeneration,
    creationTimestamp: lastTransitionTime,
  } = object.metadata
  const message = `no controller ran; ${resource} is declared to become Ready`
  const ready = {
    type: 'Ready',
    status: 'True',
    reason: ASSUMED_READY,
    message,
    observedGeneration,
    lastTransitionTime,
  }
  const others = [object.status?.conditions].flat().filter((one) => isRecord(one) && one['type'] !== 'Ready')
  const body = { metadata: { uid, resourceVersion }, status: { observedGeneration, conditions: [...others, ready] } }
  try {
    await client.patch(type, object.metadata, { type: 'merge', body }, { subresource: 'status' })
    say(message)
  } catch (error) {
    if (isKubeError(error, 'Conflict')) await markReady(client, review, resource, object)
    else if (!isKubeError(error, 'NotFound')) say(`${resource} cannot be marked Ready: ${errorMessage(error)}`)
  }
}
