/** What the parts of the syncer share: a client and caches for the guest and for the host. */
import { NAMESPACES } from '../../../api/builtin/core.ts'
import type { KubeObject, ResourceType } from '../../../api/resource.ts'
import { CodedError } from '../../../base/error-code.ts'
import type { HostPlace } from '../../../core/sync/names.ts'
import type { SyncerSettings } from '../../../core/sync/settings.ts'
import { createInformer, type Informer } from '../../../kube/cache/informer.ts'
import type { KubeClient, ObjectRef } from '../../../kube/client/client.ts'
import type { Connection } from '../../../kube/client/connection.ts'
import type { Clock } from '../../../kube/clock.ts'
import type { Controller, ControllerRuntime } from '../../../kube/controller/controller.ts'
import type { EventRecorder } from '../../../kube/events/event-recorder.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import type { Log } from '../../../kube/log.ts'

export interface Side {
  readonly client: KubeClient
  /**
   * The one cache of a kind: all namespaces of the guest, or the guest's namespace on the host. Ask for it while the part is
   * created, so that it is filled before any part starts.
   */
  cache<T extends KubeObject>(type: ResourceType<T>): Informer<T>
}

export interface Frame extends Pick<ControllerRuntime, 'controllerMetrics'> {
  readonly settings: SyncerSettings
  readonly guest: Side
  readonly host: Side
  /** For requests that a client cannot make, such as tunnels. */
  readonly hostConnection: Connection
  readonly place: HostPlace
  /** The UID of the guest's `kube-system`, which tells its store from an empty or a foreign one. */
  readonly storeUid: string
  /** Records Events in the guest. */
  readonly events: EventRecorder
  readonly clock: Clock
  readonly log: Log
}

export interface Part {
  /** They run once all caches are filled. */
  readonly controllers?: readonly Controller[]
  /** Called once all caches are filled. Resolves when the part serves; the syncer is ready when all parts do. */
  start?(signal: AbortSignal): Promise<void>
  /** Called after the signal has aborted. */
  stop?(): Promise<void>
}

export type CreatePart = (frame: Frame) => Part

/** The syncer cannot go on. It has deleted nothing because of this. */
export class SyncerError extends CodedError<'DataLost' | 'Replaced' | 'InvalidSettings'> {
  override readonly name = 'SyncerError'
}

export const dataLost = (expected: string, found: string | undefined): SyncerError =>
  new SyncerError(
    'DataLost',
    `The guest has lost its data: the UID of its kube-system namespace is ${found ?? 'missing'}, but its pods on the host belong to ${expected}. They are left as they are. Release the cluster and lease another.`,
  )

export function createSide(
  client: KubeClient,
  { clock, log }: Pick<Frame, 'clock' | 'log'>,
  namespace?: string,
): Side & { caches(): Informer<KubeObject>[] } {
  const caches = new Map<string, Informer<KubeObject>>()
  return {
    client,
    caches: () => [...caches.values()],
    cache<T extends KubeObject>(type: ResourceType<T>): Informer<T> {
      const key = `${type.group}/${type.plural}`
      const scope = type.namespaced && namespace !== undefined ? { namespace } : {}
      if (!caches.has(key)) caches.set(key, createInformer<KubeObject>(client, type, { ...scope, clock, log }))
      return caches.get(key) as Informer<T>
    },
  }
}

/**
 * Reads a guest object without the cache. Use it before deleting anything on the host because the object is missing.
 * @throws SyncerError if the answer came from an empty or a foreign store, where everything is missing
 */
export async function readFromGuest<T extends KubeObject>(
  { guest, storeUid }: Pick<Frame, 'guest' | 'storeUid'>,
  type: ResourceType<T>,
  ref: ObjectRef,
): Promise<T | undefined> {
  const object = await getIfPresent(guest.client, type, ref)
  // IMPORTANT: this read comes second, so that it also covers a store that was lost just before the first.
  const found = (await getIfPresent(guest.client, NAMESPACES, { name: 'kube-system' }))?.metadata.uid
  if (found !== storeUid) throw dataLost(storeUid, found)
  return object
}
