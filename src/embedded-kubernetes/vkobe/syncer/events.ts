/** Copies the host's Events about pods, claims, budgets and Ingresses into the guest. */
import { EVENTS, type KubeEvent } from '../../../api/builtin/core.ts'
import { INGRESSES } from '../../../api/builtin/networking.ts'
import { PODS } from '../../../api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../api/builtin/policy.ts'
import { VOLUME_CLAIMS } from '../../../api/builtin/storage.ts'
import type { KubeObject, ResourceType } from '../../../api/resource.ts'
import { guestEvent } from '../../../core/sync/guest-event.ts'
import { guestOf } from '../../../core/sync/names.ts'
import { refOf } from '../../../kube/client/request-path.ts'
import { type Controller, createController } from '../../../kube/controller/controller.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { objectKey } from '../../../kube/object-key.ts'
import { FIELD_MANAGER } from './execute.ts'
import type { Frame } from './frame.ts'

const subjectsOf = ({ settings }: Frame): ResourceType[] => [
  ...[PODS, VOLUME_CLAIMS, DISRUPTION_BUDGETS],
  ...(settings.ingress === undefined ? [] : [INGRESSES]),
]

export function createEventController(frame: Frame): Controller {
  const events = frame.host.cache(EVENTS)
  events.addIndex('subject', ({ involvedObject }) => [involvedObject.uid ?? ''])
  return createController(frame, {
    name: 'events',
    subjects: events,
    concurrency: 2,
    reconcile: (event) => copy(frame, event),
    // An Event may reach the cache before the object it is about, so an object's Events are queued again when it appears.
    sources: (controller) =>
      subjectsOf(frame).map((subject) =>
        frame.host.cache(subject).on(({ type, object }) => {
          if (type !== 'ADDED') return
          for (const event of events.byIndex('subject', object.metadata.uid)) controller.enqueue(objectKey(event))
        }),
      ),
  })
}

function subjectOf(frame: Frame, { involvedObject }: KubeEvent): KubeObject | undefined {
  const { host, guest, place } = frame
  const type = subjectsOf(frame).find(({ kind }) => kind === involvedObject.kind)
  if (type === undefined) return undefined
  const hostCopy = host.cache(type).get(place.namespace, involvedObject.name ?? '')
  const ref = hostCopy !== undefined && hostCopy.metadata.uid === involvedObject.uid ? guestOf(hostCopy) : undefined
  const subject = ref && guest.cache(type).get(ref.namespace, ref.name)
  return subject?.metadata.uid === ref?.uid ? subject : undefined
}

async function copy(frame: Frame, event: KubeEvent): Promise<void> {
  const subject = subjectOf(frame, event)
  if (subject === undefined) return
  const { client } = frame.guest
  const body = guestEvent(event, subject, frame.place)
  try {
    await client.create(EVENTS, body, FIELD_MANAGER)
  } catch (error) {
    if (isKubeError(error, 'AlreadyExists'))
      await client.patch(EVENTS, refOf(body), { type: 'merge', body }, FIELD_MANAGER)
    // Forbidden and NotFound are ignored, because a namespace that is being deleted accepts no new Events.
    else if (!isKubeError(error, 'Forbidden', 'NotFound')) throw error
  }
}
