/** Defines what the parts of the syncer share, chiefly an API client and caches for the guest and for the host. */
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
   * Returns the shared cache of a resource type. On the host, a namespaced type is cached only in the guest's host
   * namespace. Call this while the part is being created, so that the cache is filled before any part starts.
   */
  cache<T extends KubeObject>(type: ResourceType<T>): Informer<T>
}

export interface Frame extends Pick<ControllerRuntime, 'controllerMetrics'> {
  readonly settings: SyncerSettings
  readonly guest: Side
  readonly host: Side
  /** The connection to the host's API server, for requests that `host.client` cannot make, such as tunnels. */
  readonly hostConnection: Connection
  readonly place: HostPlace
  /** The UID of the guest's `kube-system` namespace. A different UID shows that the guest's store was emptied or replaced. */
  readonly storeUid: string
  /** Records Events in the guest. */
  readonly events: EventRecorder
  readonly clock: Clock
  readonly log: Log
}

export interface Part {
  /** The part's controllers, which are started once all caches are filled. */
  readonly controllers?: readonly Controller[]
  /** Called once all caches are filled. It resolves when the part is serving, and the syncer is ready when all parts are. */
  start?(signal: AbortSignal): Promise<void>
  /** Called after the signal has aborted. */
  stop?(): Promise<void>
}

export type CreatePart = (frame: Frame) => Part

/** An error after which the syncer cannot continue. The syncer stops without deleting anything. */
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
      return caches.getOrInsertComputed(key, () =>
        createInformer<KubeObject>(client, type, { ...scope, clock, log }),
      ) as Informer<T>
    },
  }
}

/**
 * Reads a guest object from the API server instead of the cache. Call this before deleting anything on the host because
 * its guest object seems to be missing.
 * @throws SyncerError if the guest's store was emptied or replaced, in which case every object would seem to be
 * missing.
 */
export async function readFromGuest<T extends KubeObject>(
  { guest, storeUid }: Pick<Frame, 'guest' | 'storeUid'>,
  type: ResourceType<T>,
  ref: ObjectRef,
): Promise<T | undefined> {
  const object = await getIfPresent(guest.client, type, ref)
  // IMPORTANT: the store's UID is checked after the object is read, so that a store lost just before that read is detected too.
  const found = (await getIfPresent(guest.client, NAMESPACES, { name: 'kube-system' }))?.metadata.uid
  if (found !== storeUid) throw dataLost(storeUid, found)
  return object
}
