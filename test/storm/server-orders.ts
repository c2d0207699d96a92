/** The messages between an API server process and its parent. */
import type { ControlPlaneOptions } from '../../src/embedded-kubernetes/control-plane/index.ts'
import type { Defect } from './defects.ts'

export type Order =
  | { readonly do: 'open'; readonly options: Omit<ControlPlaneOptions, 'onError'>; readonly defect?: Defect }
  | { readonly do: 'close' }
  | { readonly do: 'measure' }

export type Answer =
  | { readonly url: string }
  | { readonly refused: string; readonly code: string }
  | { readonly closed: true }
  | { readonly liveBytes: number }
  /** An error passed to `onError`. It can be sent at any time. */
  | { readonly reported: string }
