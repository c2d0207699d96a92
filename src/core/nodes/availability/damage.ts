/** No automatic operation takes a healthy node down while a workload or DaemonSet that an earlier one left short is still short. */

import type { Damage } from '../../../api/v1alpha1/availability-status.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { Outcome } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { DaemonSet } from '../../placement/model.ts'
import { someOf } from '../../some-of.ts'
import { isRolledBack } from '../limits/repair.ts'
import type { ClusterNode } from '../model.ts'
import { notInService } from '../state/ledger.ts'
import { isAutomatic } from '../state/operation.ts'
import type { Problem } from '../state/problem.ts'
import { named } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { differs } from '../state/run-facts.ts'
import { absentDaemons, awaitedDaemonSets, lostDaemons } from './daemons.ts'
import { bounded, merged } from './records.ts'
import { describeShortage, shortfall, shortWorkloads } from './recovery.ts'
import type { Workload } from './workloads.ts'
import { findWorkload, nameWithKind, unreadableWorkloads } from './workloads.ts'

function revisionOf(workload: Workload): string {
  if (workload.kind === 'StatefulSet') return workload.object.status?.updateRevision ?? 'unknown'
  return workload.object.metadata.annotations?.[Annotation.deploymentRevision] ?? 'unknown'
}

const generationOf = ({ metadata }: DaemonSet): string => String(metadata.generation ?? 0)

/** Undefined if the workload has recovered, was deleted or has a new revision. */
function describeDamage(facts: RunFacts, { uid, name, revision, ready = 0, nodes }: Damage): string | undefined {
  if (nodes !== undefined) {
    const sets = awaitedDaemonSets(facts).filter((set) => set.metadata.uid === uid && generationOf(set) === revision)
    const lacking = nodes.filter((node) => absentDaemons(facts, node, sets).length > 0)
    return lacking.length === 0 ? undefined : `${name} is not Ready on ${named(lacking)}`
  }
  const workload = findWorkload(facts, uid)
  const isShort = workload !== undefined && revisionOf(workload) === revision && shortfall(facts, workload, ready) > 0
  return isShort ? describeShortage(facts, workload, ready) : undefined
}

/** Returns `status.damage` for the write that releases the cluster. */
export function damageAfter(facts: RunFacts, { phase }: Outcome): Damage[] | undefined {
  const { observed, lock } = facts
  if (phase === 'Succeeded' && !isAutomatic(observed.operation)) return undefined
  const { damage: earlier } = observed.cluster.status ?? {}
  if (observed.scheduling === undefined) return earlier
  const since = lock.startedAt
  const daemons = Map.groupBy(
    lostDaemons(facts, () => true),
    ({ set }) => set,
  )
  const damage: Damage[] = [
    ...shortWorkloads(facts).map(({ workload, ready }) => {
      return { uid: workload.uid, name: workload.name, revision: revisionOf(workload), since, ready }
    }),
    ...[...daemons].map(([set, lost]) => {
      const nodes = lost.map(({ node }) => node.name)
      return { uid: set.metadata.uid, name: nameWithKind('DaemonSet', set), revision: generationOf(set), since, nodes }
    }),
    // An earlier record comes last and wins, because this operation may have started from the lower number.
    ...(earlier ?? []).filter((one) => unreadableWorkloads(facts) ?? describeDamage(facts, one)),
  ]
  return bounded(merged(damage))
}

/** Whether the member returns to settings that worked: the previous image, or a new target that other nodes of its group have kept. */
function isReverted(facts: RunFacts, member: ClusterNode, { since }: Damage): boolean {
  if (isRolledBack(facts, member)) return true
  const { targetSince = '' } = facts.observed.cluster.status?.policy ?? {}
  const siblings = facts.byGroup.get(member.group) ?? []
  return targetSince > since && differs(facts, member) && siblings.some((other) => !differs(facts, other))
}

/** Why an automatic operation must leave these nodes alone. Repairs and rollbacks are never held. */
export function damageProblem(facts: RunFacts, going: readonly ClusterNode[]): Problem | undefined {
  const { observed } = facts
  const healthy = going.filter((member) => notInService(observed, member) === undefined)
  const remaining = (observed.cluster.status?.damage ?? [])
    .filter((damage) => healthy.some((member) => !isReverted(facts, member, damage)))
    .flatMap((damage) => describeDamage(facts, damage) ?? [])
  if (remaining.length === 0) return undefined
  const message = `since an earlier operation, ${someOf(remaining)}: repair it, or start an operation yourself`
  return { reason: NodeReason.DamageRemains, message }
}
