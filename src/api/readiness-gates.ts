/** A pod is Ready only while the condition of each of its readiness gates is True. */
import type { CoreCondition } from './builtin/common.ts'
import type { Pod } from './builtin/pod.ts'

export function closedGates({ spec, status }: Pod): string[] {
  const { readinessGates = [] } = spec
  const open = new Set(status?.conditions?.filter((one) => one.status === 'True').map(({ type }) => type))
  return readinessGates.map(({ conditionType }) => conditionType).filter((type) => !open.has(type))
}

/** The condition Ready of a pod whose containers are ready. */
export function gatedReadiness(pod: Pod): CoreCondition {
  const closed = closedGates(pod)
  if (closed.length === 0) return { type: 'Ready', status: 'True' }
  const message = `These readiness gates are not True: ${closed.join(', ')}.`
  return { type: 'Ready', status: 'False', reason: 'ReadinessGatesNotReady', message }
}
