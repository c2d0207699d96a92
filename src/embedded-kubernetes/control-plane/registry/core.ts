/**
 * Defines the dependencies that the parts of a control plane share. `WriteCore` has those that are needed to write
 * objects, and `Core` has all of them.
 */

import type { WebhookAccess } from '../admission/webhook/access.ts'
import type { ServiceRange } from '../builtin/service-addresses.ts'
import type { AdmissionSwitches, ContainerOptions, ControlPlaneOptions } from '../options.ts'
import type { Store } from '../store/store.ts'
import type { Registry } from './registry.ts'
import type { WatchHub } from './watch-hub.ts'

export interface WriteCore {
  readonly store: Store
  readonly registry: Registry
  /** Returns the current time in epoch milliseconds. */
  readonly now: () => number
  /**
   * The server's `controllers` option. If it is false, the server leaves work such as filling in aggregated
   * ClusterRoles to a controller manager.
   */
  readonly controllers?: boolean | undefined
  /** The issuer of ServiceAccount tokens, if it is not the default one. */
  readonly issuer?: string | undefined
  /** The settings for calling webhooks. If they are unset, no webhook can be reached. */
  readonly webhooks?: WebhookAccess
  /** Sends a warning to the client. It is set for the requests that may need a conversion webhook. */
  readonly warn?: (text: string) => void
}

export interface Core extends WriteCore {
  readonly watches: WatchHub
  readonly admissionPlugins?: AdmissionSwitches
  readonly onNetworkPolicy?: ControlPlaneOptions['onNetworkPolicy']
  readonly serviceRange?: ServiceRange | undefined
  /** The settings for reaching pods. They are set only if pods run in real containers. */
  readonly containers?: ContainerOptions | undefined
  /** Reports an error that cannot be returned to any client, such as one from background work. */
  readonly onError: (error: unknown, context: string) => void
}

/** Formats a time as the Kubernetes API does: RFC 3339 in UTC, with whole seconds. */
export function formatTime(epochMs: number): string {
  const second = Math.floor(epochMs / 1000)
  if (second !== last.second) last = { second, text: `${new Date(epochMs).toISOString().slice(0, 19)}Z` }
  return last.text
}

let last = { second: 0, text: '1970-01-01T00:00:00Z' }
