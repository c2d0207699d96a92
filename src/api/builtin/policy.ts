import { kindsOf } from '../resource.ts'
import type * as k8s from './generated/types.ts'

export type DisruptionBudget = k8s.PodDisruptionBudget

export const DISRUPTION_BUDGETS = kindsOf('policy')<DisruptionBudget>('PodDisruptionBudget', 'poddisruptionbudgets')
