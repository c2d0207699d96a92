import type { LabelSelector } from '../label-selector.ts'
import { type KubeObject, kindsOf } from '../resource.ts'
import type { CoreCondition, IntOrPercent } from './common.ts'

interface DisruptionBudgetStatus {
  readonly observedGeneration?: number
  readonly currentHealthy?: number
  readonly desiredHealthy?: number
  readonly disruptionsAllowed?: number
  readonly expectedPods?: number
  readonly disruptedPods?: Readonly<Record<string, string>>
  readonly conditions?: readonly CoreCondition[]
}

export interface DisruptionBudget extends KubeObject {
  spec: {
    readonly selector?: LabelSelector
    readonly minAvailable?: IntOrPercent
    readonly maxUnavailable?: IntOrPercent
    readonly unhealthyPodEvictionPolicy?: string
  }
  status?: DisruptionBudgetStatus
}

export const DISRUPTION_BUDGETS = kindsOf('policy')<DisruptionBudget>('PodDisruptionBudget', 'poddisruptionbudgets')
