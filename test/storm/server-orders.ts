/** What a parent and the process of an API server say to each other. */
import type { ControlPlaneOptions } from '../../src/control-plane/index.ts'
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
  /** At any time: what `onError` was told. */
  | { readonly reported: string }
