/** Warnings for admission rules, which are stored but never run. Without them, a test of such a rule would pass unnoticed. */
import type { ResourceDefinition, StoredObject } from './resource-definition.ts'

const POD_SECURITY_LABELS = ['enforce', 'warn', 'audit'].map((mode) => `pod-security.kubernetes.io/${mode}`)
const ADVICE =
  'is stored but not enforced: the embedded API server runs no admission webhooks, admission policies or Pod Security checks'

/** `old` is the object that an update replaces. */
export function notEnforced(
  { group, kind, origin }: ResourceDefinition,
  object: StoredObject,
  old?: StoredObject,
): string[] {
  if (origin !== 'builtin') return []
  if (group === 'admissionregistration.k8s.io') return [`${kind} "${object.metadata.name}" ${ADVICE}`]
  if (kind !== 'Namespace') return []
  return POD_SECURITY_LABELS.flatMap((label) => {
    const level = object.metadata.labels?.[label]
    const restricts = level !== undefined && level !== 'privileged'
    return restricts && level !== old?.metadata.labels?.[label] ? [`the label ${label}=${level} ${ADVICE}`] : []
  })
}
