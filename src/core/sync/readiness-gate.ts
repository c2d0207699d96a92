/**
 * Sets the host pod's readiness gate from the gates of the guest's pod, because the host routes Service traffic by the
 * readiness of host pods. One gate represents all of the guest's gates, because their own names could trigger a
 * controller on the host.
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
