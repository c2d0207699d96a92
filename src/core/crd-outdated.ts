/** Sets the conditions of an object that is not being reconciled because a CRD is outdated. */
import type { KubeObject } from '../api/resource.ts'
import { type Condition, ConditionType } from '../api/v1alpha1/conditions.ts'
import { Reason } from '../api/v1alpha1/reasons.ts'
import { type Findings, withFindings } from './findings.ts'

export function withCrdOutdated<Status extends { conditions?: Condition[] }>(
  { metadata: { generation } }: KubeObject,
  status: Status,
  message: string,
  now: number,
): Status {
  const findings: Findings = [
    [ConditionType.Reconciling, undefined],
    [ConditionType.Stalled, { status: 'True', reason: Reason.CrdOutdated, message }],
  ]
  return { ...status, conditions: withFindings(status.conditions, findings, { generation, now }) }
}
