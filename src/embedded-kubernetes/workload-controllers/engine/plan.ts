import type { KubeObject } from '../../../api/resource.ts'
import type { CreateObject, DeleteObject, Note as PlainNote, Write } from '../../../api/write.ts'

/**
 * One write of a plan. It may create or delete only objects of the kinds `K`. If a new object has a `generateName`, the
 * executor appends five random characters to name it.
 */
export type Action<K extends string = never> =
  | Exclude<Write, CreateObject | DeleteObject>
  | ((CreateObject | DeleteObject) & { readonly type: { readonly kind: K } })

export interface Note extends PlainNote {
  /** The object to record the Event on. The default is the object that is being reconciled. */
  readonly about?: KubeObject
}

export interface Plan<K extends string = never> {
  readonly actions: readonly Action<K>[]
  readonly notes: readonly Note[]
  /** The desired status of the object that is being reconciled. It is written only if it differs from the current status. */
  readonly status?: object
  /**
   * Returns the status to write instead if the API server refuses an action, for example because of a quota. Without
   * this function, no status is written in that case.
   */
  readonly statusIfRefused?: (message: string) => object
  readonly requeueAfterMs?: number | undefined
}

export const NOTHING: Plan = { actions: [], notes: [] }

export const only = <K extends string = never>(action: Action<NoInfer<K>>): Plan<K> => ({
  actions: [action],
  notes: [],
})
