/**
 * Defines the plans that the syncer's planners return. A plan may contain writes that change nothing; they are skipped
 * when it is executed.
 */
import type { Secret } from '../../api/builtin/core.ts'
import type { Pod } from '../../api/builtin/pod.ts'
import { type Draft, isDeleting, type KubeObject, type ResourceType } from '../../api/resource.ts'
import type { BindPod, Note, Write } from '../../api/write.ts'
import { guestOf, type HostPlace } from './names.ts'
import type { SyncerSettings } from './settings.ts'

/** An object of the guest and its copy in the host cluster. */
export interface Pair<T> {
  readonly guest: T | undefined
  readonly host: T | undefined
}

/** The syncer's settings and host namespace, which several planners need besides the objects they observe. */
export interface Surroundings {
  readonly settings: Pick<SyncerSettings, 'apiIp' | 'dnsIp' | 'clusterDomain' | 'syncerHost' | 'ports' | 'policy'>
  readonly place: HostPlace
}

export interface TokenRequest {
  /** The key of the token in the pod's Secret. */
  readonly key: string
  readonly audience?: string
  readonly expirationSeconds?: number
}

export type Action =
  | (Exclude<Write, BindPod> & { readonly side: 'guest' | 'host' })
  | BindPod
  /** Requests a pod's service account tokens from the guest, and writes them into the pod's token Secret on the host. */
  | {
      readonly kind: 'WriteTokens'
      readonly pod: Pod
      readonly requests: readonly TokenRequest[]
      readonly secret: Draft<Secret>
    }

export interface Plan {
  readonly actions: readonly Action[]
  /** The Events to record on the guest's object. */
  readonly notes?: readonly Note[]
  readonly requeueAfterMs?: number | undefined
}

export const NOTHING: Plan = { actions: [] }

export const warning = (reason: string, message: string): Note => ({ type: 'Warning', reason, message })

export function ignored(fields: readonly string[]): Note[] {
  const message = `These fields have no effect in this cluster: ${fields.join(', ')}.`
  return fields.length === 0 ? [] : [warning('FieldsIgnored', message)]
}

/** Reports whether the host object was created for this very guest object, and not for an earlier one of the same name. */
export const isHostCopy = (host: KubeObject, guest: KubeObject | undefined): boolean =>
  guest !== undefined && guestOf(host)?.uid === guest.metadata.uid

/** Returns the action that deletes a host object, or no action if somebody else created it or it is already being deleted. */
export const removeFromHost = (type: ResourceType, object: KubeObject | undefined): Action[] =>
  object === undefined || guestOf(object) === undefined || isDeleting(object)
    ? []
    : [{ kind: 'Delete', side: 'host', type, object, ifUnchanged: true }]
