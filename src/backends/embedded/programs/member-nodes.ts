/** Defines the simulated nodes of a member. */

import type { NodeSpec } from '../../../embedded-kubernetes/simulation/node-spec.ts'
import type { SimulationSettings } from '../records/member-record.ts'

export const MAX_PODS = 1000
/** The capacity of a simulated node. It is large, so that a chart with production-sized requests can be scheduled. */
const CAPACITY = { cpu: '256', memory: '1Ti', 'ephemeral-storage': '10Ti', pods: String(MAX_PODS) }

/** Returns the specs of a member's simulated nodes. Each node is in its own zone, so that a topology spread over zones can be satisfied. */
export function memberNodes(
  count: number,
  version: string | undefined,
  { nodeResources, nodeLabels = {} }: SimulationSettings = {},
): NodeSpec[] {
  return Array.from({ length: count }, (_, at) => ({
    name: `simulated-${at + 1}`,
    zone: `zone-${at + 1}`,
    capacity: { ...CAPACITY, ...nodeResources },
    labels: nodeLabels,
    ...(version === undefined ? {} : { kubeletVersion: version }),
  }))
}
