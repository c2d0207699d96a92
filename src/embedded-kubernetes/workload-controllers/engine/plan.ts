import type { KubeObject } from '../../../api/resource.ts'
import type { CreateObject, DeleteObject, Note as PlainNote, Write } from '../../../api/write.ts'

/** A write that may create or delete only objects of the kinds `K`. To a `generateName`, the executor adds five random characters. */
export type Action<K extends string = never> =
  | Exclude<Write, CreateObject | DeleteObject>
  | ((CreateObject | DeleteObject) & { readonly type: { readonly kind: K } })

export interface Note extends PlainNote {
  /** Default: the object that the pass is about. */
  readonly about?: KubeObject
}

export interface Plan<K extends string = never> {
  readonly actions: readonly Action<K>[]
  readonly notes: readonly Note[]
  /** The wanted status of the object that the pass is about; no difference, no write. */
  readonly status?: object
  /** The status to write instead if the API server refuses an action, for example over a quota. Default: none is written. */
  readonly statusIfRefused?: (message: string) => object
  readonly requeueAfterMs?: number | undefined
}

export const NOTHING: Plan = { actions: [], notes: [] }

export const only = <K extends string = never>(action: Action<NoInfer<K>>): Plan<K> => ({
  actions: [action],
  notes: [],
})
