/** The input of a readiness gate. Each gate type is a small function in this folder. */
import type { ReadinessGate } from '../../../../api/v1alpha1/pool-policy.ts'
import type { KubeClient } from '../../../../kube/client/client.ts'
import type { PublicFetch } from '../fetch/fetch-public.ts'
import type { StepResult } from '../step-result.ts'

export interface GateContext {
  readonly client: KubeClient
  readonly fetch: PublicFetch
  /** Name of the ClusterInstance. */
  readonly instance: string
}

/** Checks one readiness gate. A result's message says why the gate does not pass, and the caller prefixes it with the gate's name. */
export type Gate = (context: GateContext, gate: ReadinessGate) => Promise<StepResult>

/** The default namespace for gates that check the cluster's own services. */
export const DEFAULT_NAMESPACE = 'kube-system'
