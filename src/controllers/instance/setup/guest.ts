/** Holds the state of a member during its setup: its client, and the steps that this process has already completed in it. */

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
  /** The downloaded manifests of addons, by URL. Each is kept until it has been applied. */
  readonly downloads: Map<string, string>
  /** The Secrets that were applied, as `namespace/name`. */
  readonly secrets: Set<string>
  /** The current result and start time of each Helm install. */
  readonly releases: Map<string, { result: StepResult; readonly startedAt: number }>
  /** Aborts when Kobe stops setting up this member, for example because it is being destroyed. */
  readonly signal: AbortSignal
  /** False once the member has shown that it does not support server-side apply. */
  serverSideApply: boolean
}

export interface GuestSession {
  readonly guest: Guest
  /**
   * Connects to the member, or reconnects if the kubeconfig has changed, as it may after a restart. The completed steps
   * are kept.
   * @throws KubeconfigError if the kubeconfig is unusable
   */
  connect(kubeconfig: string): void
  close(): void
}

export function createGuestSession(): GuestSession {
  let connection: { kubeconfig: string; client: ClosableKubeClient } | undefined
  const client = (): KubeClient => {
    // The session was closed while a step was running, so the step fails as if its connection were lost.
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
