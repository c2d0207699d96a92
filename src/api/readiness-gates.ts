/** Evaluates a pod's readiness gates. A pod is Ready only while the condition of each gate is True. */
import type { CoreCondition } from './builtin/common.ts'
import type { Pod } from './builtin/pod.ts'

export function closedGates({ spec, status }: Pod): string[] {
  const { readinessGates = [] } = spec
  const open = new Set(status?.conditions?.filter((one) => one.status === 'True').map(({ type }) => type))
  return readinessGates.map(({ conditionType }) => conditionType).filter((type) => !open.has(type))
}

/** Returns the `Ready` condition for a pod whose containers are all ready, so that only its readiness gates decide. */
export function gatedReadiness(pod: Pod): CoreCondition {
  const closed = closedGates(pod)
  if (closed.length === 0) return { type: 'Ready', status: 'True' }
  const message = `These readiness gates are not True: ${closed.join(', ')}.`
  return { type: 'Ready', status: 'False', reason: 'ReadinessGatesNotReady', message }
}
