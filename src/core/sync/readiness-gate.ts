/**
 * The host routes a Service's traffic by the readiness of host pods. So the host pod has one gate that stands for all those of
 * the guest's pod, whose own names could set off a controller of the host.
 */
import { PODS, type Pod } from '../../api/builtin/pod.ts'
import { closedGates } from '../../api/readiness-gates.ts'
import { HOST_GATE } from './names.ts'
import type { Action } from './plan.ts'
import { conditionOf, withConditions } from './pod-status.ts'

export function planGate(guest: Pod, host: Pod, now: number): Action[] {
  if (!host.spec.readinessGates?.some(({ conditionType }) => conditionType === HOST_GATE)) return []
  const status = closedGates(guest).length === 0 ? 'True' : 'False'
  if ((conditionOf(host, HOST_GATE)?.status ?? 'False') === status) return []
  const conditions = withConditions(host, [{ type: HOST_GATE, status }], now)
  return [{ kind: 'PatchStatus', side: 'host', type: PODS, object: host, status: { ...host.status, conditions } }]
}
