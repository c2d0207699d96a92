import type { KubeObject } from '../../api/resource.ts'
import type { Note as PlainNote, Write } from '../../api/write.ts'

/** To a `generateName`, the executor adds five random characters. */
export type Action = Write

export interface Note extends PlainNote {
  /** Default: the object that the pass is about. */
  readonly about?: KubeObject
}

export interface Plan {
  readonly actions: readonly Action[]
  readonly notes: readonly Note[]
  /** The wanted status of the object that the pass is about; no difference, no write. */
  readonly status?: object
  /** The status to write instead if the API server refuses an action, for example over a quota. Default: none is written. */
  readonly statusIfRefused?: (message: string) => object
  readonly requeueAfterMs?: number | undefined
}

export const NOTHING: Plan = { actions: [], notes: [] }

export const only = (action: Action): Plan => ({ actions: [action], notes: [] })
