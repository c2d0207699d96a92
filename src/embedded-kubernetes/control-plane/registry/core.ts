/** Shared dependencies of a control plane: those needed to write objects, and the full set. */

import type { WebhookAccess } from '../admission/webhook/access.ts'
import type { ServiceRange } from '../builtin/service-addresses.ts'
import type { AdmissionSwitches, ContainerOptions } from '../options.ts'
import type { Store } from '../store/store.ts'
import type { Registry } from './registry.ts'
import type { WatchHub } from './watch-hub.ts'

export interface WriteCore {
  readonly store: Store
  readonly registry: Registry
  /** Epoch milliseconds. */
  readonly now: () => number
  /** False if the work of a controller manager is left undone. */
  readonly controllers?: boolean | undefined
  /** Replaces the default issuer of ServiceAccount tokens. */
  readonly issuer?: string | undefined
  /** If unset, no webhook can be reached. */
  readonly webhooks?: WebhookAccess
  /** Sends a warning to the client. Set for the requests that may need a conversion webhook. */
  readonly warn?: (text: string) => void
}

export interface Core extends WriteCore {
  readonly watches: WatchHub
  readonly admissionPlugins?: AdmissionSwitches
  readonly serviceRange?: ServiceRange | undefined
  /** Set if pods really run. */
  readonly containers?: ContainerOptions | undefined
  /** For failures that no request can report. */
  readonly onError: (error: unknown, context: string) => void
}

/** RFC 3339 in UTC with whole seconds: how the API writes times. */
export function formatTime(epochMs: number): string {
  const second = Math.floor(epochMs / 1000)
  if (second !== last.second) last = { second, text: `${new Date(epochMs).toISOString().slice(0, 19)}Z` }
  return last.text
}

let last = { second: 0, text: '1970-01-01T00:00:00Z' }
