/**
 * Translates the host cluster's Events about a synced object into Events about the guest's object, so that `kubectl
 * describe` in the guest explains a Pending pod.
 */
import type { KubeEvent } from '../../api/builtin/core.ts'
import type { Draft, KubeObject } from '../../api/resource.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { inGuestWords } from './guest-words.ts'
import { type HostPlace, hashedName } from './names.ts'

const inSeconds = (time: string | null | undefined): string | undefined => time?.replace(/\.\d+/, '')

/**
 * Returns the guest's copy of a host Event. Its name is derived from the host Event's UID, so a restart of the syncer
 * creates no duplicates.
 */
export function guestEvent(event: KubeEvent, about: KubeObject, place: HostPlace): Draft<KubeEvent> {
  const { namespace = '', name, uid } = about.metadata
  const { apiVersion, kind, fieldPath } = event.involvedObject
  const firstTimestamp = inSeconds(event.firstTimestamp ?? event.eventTime)
  return omitUndefined<Draft<KubeEvent>>({
    metadata: { namespace, name: hashedName(name, event.metadata.uid) },
    involvedObject: omitUndefined({ apiVersion, kind, fieldPath, namespace, name, uid }),
    type: event.type,
    reason: event.reason,
    message: inGuestWords(event.message ?? '', about, place),
    source: omitUndefined({ component: event.source?.component ?? event.reportingComponent, host: event.source?.host }),
    count: event.series?.count ?? event.count ?? 1,
    firstTimestamp,
    lastTimestamp: inSeconds(event.series?.lastObservedTime ?? event.lastTimestamp) ?? firstTimestamp,
  })
}
