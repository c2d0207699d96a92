/**
 * Gives the planner its view of `kobe node retire`, which works like `kobe node maintain` except that its nodes do not
 * return. The steps are in `retire/`.
 */

import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import type { ClusterNode } from '../model.ts'

export interface Retirement {
  /** Whether a new node is expected for each retired one. */
  readonly replaces: boolean
  readonly hasCommand: boolean
}

type WithSpec = Pick<ManagedCluster, 'spec'>

/**
 * Returns the options of `kobe node retire`, or undefined for any other run. The field is not in the CRD, and exists
 * only inside that CLI process.
 */
export const retirementOf = ({ spec }: WithSpec): Retirement | undefined =>
  (spec.provider as { readonly retirement?: Retirement }).retirement

export const isRetirement = (cluster: WithSpec): boolean => retirementOf(cluster) !== undefined

/** Returns true if nodes are retired without replacements, so that their pods have to run on the remaining nodes. */
export const emptiesNodes = (cluster: WithSpec): boolean => retirementOf(cluster)?.replaces === false

export const isStaying = ({ machine }: ClusterNode): boolean => machine?.command?.stage === 'NotChosen'

/** Returns true if the node is selected for the run, and its command has not started yet. */
export const isDue = ({ machine }: ClusterNode): boolean => machine?.command?.stage === 'Due'
