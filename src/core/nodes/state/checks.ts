/** Selects the health checks that an operation has to respect, and looks up their results. */

import type { NodeHealthCheck } from '../../../api/v1alpha1/health-check.ts'
import { memoize } from '../../../base/memoize.ts'
import type { HealthFacts } from '../model.ts'
import { isRetried } from './command.ts'
import { overridesOf } from './overrides.ts'
import type { RunFacts } from './run-facts.ts'

/**
 * The types of the checks of `kobe node maintain` that run a command, for the cluster or for each node. The CRDs do not
 * allow these types, so no Kubernetes object can make Kobe run a program.
 */
type CommandCheckType = 'command' | 'nodeCommand'

export type CheckType = NodeHealthCheck['type'] | CommandCheckType

const typeOfCheck = ({ type }: NodeHealthCheck): CheckType => type

export const isNodeCheck = (check: NodeHealthCheck): boolean => typeOfCheck(check) === 'nodeCommand'

export const isCommandCheck = (check: NodeHealthCheck): boolean =>
  typeOfCheck(check) === 'command' || isNodeCheck(check)

/** Returns the checks that the operation does not skip. */
export function activeChecks({ spec, observed }: RunFacts): NodeHealthCheck[] {
  const { skipHealthChecks = [] } = overridesOf(observed)
  return spec.healthChecks.filter(({ name }) => !skipHealthChecks.includes(name))
}

/**
 * Returns true while nodes that the user has asked to retry are still to be done. The service may suffer until the last
 * of them is repaired, so no service check is waited for meanwhile.
 */
export const areChecksSuspended = memoize(
  (facts: RunFacts): boolean =>
    activeChecks(facts).some(({ role }) => role === 'Service') &&
    facts.observed.members.some(
      (one) => isRetried(one) && !one.machine?.command?.leftOut && !facts.skipped.has(one.name),
    ),
)

export const serviceChecks = (facts: RunFacts): NodeHealthCheck[] =>
  areChecksSuspended(facts) ? [] : activeChecks(facts).filter(({ role }) => role === 'Service')

/** Returns the checks with the role `Recovery` that judge the whole cluster, and not single nodes. */
export const clusterRecoveryChecks = (facts: RunFacts): NodeHealthCheck[] =>
  activeChecks(facts).filter((check) => check.role === 'Recovery' && !isNodeCheck(check))

export const nodeChecks = (facts: RunFacts): NodeHealthCheck[] => activeChecks(facts).filter(isNodeCheck)

/**
 * Returns the check's result for the node, or a pending result if there is none. A result that names no node, as in a
 * preview, applies to all nodes.
 */
export function resultOfCheck({ observed }: RunFacts, { name }: NodeHealthCheck, node?: string): HealthFacts {
  const found = observed.health.find((one) => one.name === name && (one.node === undefined || one.node === node))
  return found ?? { name, passes: 0, pending: true, message: 'no data' }
}

export const isFailing = ({ passes, pending }: HealthFacts): boolean => passes === 0 && !pending

/** Describes why a Service or Recovery check has not passed yet: it has no result, it fails, or it needs more passes in a row. */
export function describeResult({ spec }: RunFacts, check: NodeHealthCheck, result: HealthFacts): string {
  const subject = `the ${check.role?.toLowerCase()} check ${check.name}`
  const where = result.node === undefined ? '' : ` for ${result.node}`
  if (result.pending) return `${subject} has no result${where} yet`
  if (result.passes === 0) return `${subject} fails${where}: ${result.message}`
  return `${subject} has ${result.passes} of ${spec.pace.consecutive} passes in a row`
}
