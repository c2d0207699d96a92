/** Types and helpers that several built-in Kubernetes kinds share. */

/** A whole number or a percentage such as `25%`. */
export type IntOrPercent = number | string

export type Quantities = Readonly<Record<string, string>>

/** Lets a type have fields that it does not list. Kobe leaves out the fields that it only writes or passes on, and never reads. */
export interface OtherFields {
  readonly [field: string]: unknown
}

export interface CoreCondition {
  type: string
  status: string
  reason?: string
  message?: string
  lastTransitionTime?: string
  observedGeneration?: number
  lastProbeTime?: string | null
  lastHeartbeatTime?: string
  lastUpdateTime?: string
}

export const findCondition = <T extends { readonly type: string }>(
  conditions: readonly T[] | undefined,
  type: string,
): T | undefined => conditions?.find((condition) => condition.type === type)
