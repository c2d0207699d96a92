/** A member during setup: its client, and the steps that this process has already completed in it. */

import type { KubeClient } from '../../../kube/client/client.ts'
import { type ClosableKubeClient, createGuestClient } from '../../../kube/client/kube-client.ts'
import { KubeError } from '../../../kube/errors.ts'
import { createGuestKinds, type GuestKinds } from './manifest/guest-kinds.ts'
import type { StepResult } from './step-result.ts'

/** The timeout for one request to a member, in milliseconds. */
const GUEST_TIMEOUT_MS = 5_000

export interface Guest {
  readonly client: KubeClient
  readonly kinds: GuestKinds
  /** The keys of the completed steps, which are not repeated. */
  readonly done: Set<string>
  /** Texts of URLs, kept until they are applied. */
  readonly downloads: Map<string, string>
  /** The Secrets that were applied, as `namespace/name`. */
  readonly secrets: Set<string>
  /** How far each run of Helm is. */
  readonly releases: Map<string, { result: StepResult; readonly startedAt: number }>
  /** Aborts when the member is forgotten. */
  readonly signal: AbortSignal
  /** False once the member has shown that it does not support server-side apply. */
  serverSideApply: boolean
}

export interface GuestSession {
  readonly guest: Guest
  /** A restarted member may have a new address. Its completed steps are kept. @throws KubeconfigError */
  connect(kubeconfig: string): void
  close(): void
}

export function createGuestSession(): GuestSession {
  let connection: { kubeconfig: string; client: ClosableKubeClient } | undefined
  const client = (): KubeClient => {
    // The member was forgotten during a step, so the step fails as if its connection were lost.
    if (connection === undefined) throw new KubeError('Unreachable', 'the member is not looked after any more')
    return connection.client
  }
  const forgotten = new AbortController()
  const close = (): void => {
    connection?.client.close()
    connection = undefined
  }
  return {
    guest: {
      get client() {
        return client()
      },
      kinds: createGuestKinds(client),
      done: new Set(),
      downloads: new Map(),
      secrets: new Set(),
      releases: new Map(),
      signal: forgotten.signal,
      serverSideApply: true,
    },
    connect(kubeconfig) {
      if (connection?.kubeconfig === kubeconfig) return
      close()
      connection = { kubeconfig, client: createGuestClient(kubeconfig, GUEST_TIMEOUT_MS, 'setup') }
    },
    close() {
      forgotten.abort()
      close()
    },
  }
}
