/** Lists the problems of a managed cluster and its latest operation that need a person's attention. */

import { withoutCodes } from '../../api/causes.ts'
import { remedyInTwoParts, remedyOfFreeze } from '../../api/remedy.ts'
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import { ConditionType, findCondition } from '../../api/v1alpha1/conditions.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { DAY_MS } from '../../base/day.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { plural } from '../../base/plural.ts'
import { someOf } from '../../base/some-of.ts'
import { namesOfOngoingGaps } from '../nodes/gaps/report-gaps.ts'
import { freezeName } from '../nodes/state/freeze.ts'
import { lockOf } from '../nodes/state/held-cluster.ts'
import { isRefused, reasonOf, remedySubjectOf } from '../nodes/state/operation.ts'
import { type Attention, MAX_OBJECTS } from './entry.ts'

interface Subject {
  readonly cluster: ManagedCluster
  readonly name: string
  readonly operation: NodeOperation | undefined
  readonly now: number
}

type Found = Omit<Attention, 'cluster' | 'since'> & { readonly since: string | undefined }

/**
 * How long an operation must be waiting or paused before it is reported. Every healthy rollout waits for pods to start,
 * but seldom for this long.
 */
const LONG_HOLD_MS = 300_000

/** Returns the name of the cluster's active operation, or of its last operation if none is active. */
export const latestOperation = ({ status }: ManagedCluster): string | undefined =>
  (status?.operation ?? status?.lastOperation)?.name

/** Returns the attention entries for a cluster. `operation` is the NodeOperation that `latestOperation` names, if it still exists. */
export function clusterAttention(
  cluster: ManagedCluster,
  operation: NodeOperation | undefined,
  now: number,
): Attention[] {
  const { name } = cluster.metadata
  const subject = { cluster, name, operation, now }
  const causes = [health, outages, freezes, longHold, outcome, earlierFailure, leftovers].flatMap((rule) =>
    rule(subject),
  )
  // Blocked automatic work is reported only if there is no other warning or error, because such a problem is often what blocks it.
  return (causes.some(({ severity }) => severity !== 'note') ? causes : [...causes, ...blockedPolicy(subject)]).map(
    (found) =>
      omitUndefined({
        ...found,
        name: `cluster/${name}/${found.name}`,
        cluster: name,
        cause: withoutCodes(found.cause),
        objects: found.objects.slice(0, MAX_OBJECTS),
      }),
  )
}

const objectsOf = (kind: string, named: readonly { readonly name: string }[] = []): Attention['objects'] =>
  named.map(({ name }) => ({ kind, name }))

const ageOf = (since: string | undefined, now: number): number => now - (parseTimestamp(since) ?? now)

const withNodes = ({ metadata, status }: NodeOperation): Attention['objects'] => [
  ...objectsOf('NodeOperation', [metadata]),
  ...objectsOf('Node', status?.nodes),
]

function health({ cluster: { metadata, status }, name }: Subject): Found[] {
  const ready = findCondition(status?.conditions, ConditionType.Ready)
  if (ready === undefined) return []
  const { reason, message: cause, lastTransitionTime: since } = ready
  const found = {
    name: 'health',
    reason,
    cause,
    since,
    objects: objectsOf('ManagedCluster', [metadata]),
    command: `kobe cluster show ${name}`,
  }
  if (reason === NodeReason.NoData || reason === NodeReason.Unsupported) {
    const advice = 'check that it is up, and correct spec.connection or spec.provider, or the Secrets that they name'
    return [{ ...found, severity: 'error', title: `Cluster ${name} cannot be read`, advice }]
  }
  if (findCondition(status?.conditions, ConditionType.Stalled) === undefined) return []
  return [{ ...found, severity: 'warning', title: `Cluster ${name} is in state ${status?.state}` }]
}

/** Reports the workloads that an ended operation has left down, for as long as they are. A running operation shows its own. */
function outages({ name, operation }: Subject): Found[] {
  const { gaps, finishedAt } = operation?.status ?? {}
  const down = namesOfOngoingGaps(gaps)
  if (operation === undefined || finishedAt === undefined || down.length === 0) return []
  const starts = (gaps?.items ?? []).flatMap(({ ongoing, since }) => (ongoing ? Date.parse(since) : []))
  return [
    {
      name: 'outage',
      severity: 'error',
      title: `${down.length === 1 ? 'A workload' : 'Workloads'} of cluster ${name} ${down.length === 1 ? 'is' : 'are'} down`,
      reason: NodeReason.DamageRemains,
      cause: `${someOf(down)} went down during ${operation.metadata.name}, and ${down.length === 1 ? 'is' : 'are'} not back`,
      objects: down.map((workload) => ({ kind: 'Workload', name: workload })),
      since: formatTimestamp(Math.min(...starts)),
      command: `kobe node report ${operation.metadata.name}`,
    },
  ]
}

function freezes({ cluster, name, operation }: Subject): Found[] {
  const lock = lockOf(cluster)
  const held = lock && operation ? withNodes(operation) : objectsOf('ManagedCluster', [{ name }])
  const title = lock ? `The ${lock.type.toLowerCase()} of cluster ${name} is frozen` : `Cluster ${name} is frozen`
  const frozen = { severity: 'note', title, reason: NodeReason.Frozen, objects: held } as const
  const found = (cluster.status?.freezes ?? []).map(({ name: object, reason, requestedBy, since }): Found => {
    const shared = { ...frozen, name: `freeze/${object}`, since }
    if (object !== freezeName(cluster, 'autofreeze'))
      return {
        ...shared,
        cause: requestedBy && !reason.endsWith(` by ${requestedBy}`) ? `${reason} (set by ${requestedBy})` : reason,
        ...remedyOfFreeze(name, NodeReason.Frozen),
        ...(!requestedBy && { command: `kubectl -n ${cluster.metadata.namespace} delete configmap ${object}` }),
      }
    const failure = lock?.freeze ?? { reason: NodeReason.Frozen, message: reason }
    return {
      ...shared,
      severity: 'warning',
      reason: failure.reason,
      cause: failure.message,
      ...remedyOfFreeze(name, failure.reason, lock?.freeze?.obstacle),
    }
  })
  const inSpec = cluster.spec.policy.freeze
  if (inSpec === undefined) return found
  const command = `kubectl -n ${cluster.metadata.namespace} edit managedcluster ${name}`
  return [
    ...found,
    {
      ...frozen,
      name: 'policy-freeze',
      cause: `${inSpec.reason} (set in spec.policy.freeze)`,
      since: operation?.status?.hold?.since,
      command,
    },
  ]
}

function longHold({ cluster, name, operation, now }: Subject): Found[] {
  const hold = operation?.status?.hold
  if (operation === undefined || hold === undefined || reasonOf(operation) === NodeReason.NoData) return []
  // `holdSince` is not set for waits that were asked for, such as a bake time or a window.
  const since = {
    Paused: hold.since,
    Waiting: lockOf(cluster)?.holdSince,
    WaitingForJobs: undefined,
    Frozen: undefined,
  }[hold.kind]
  if (ageOf(since, now) < LONG_HOLD_MS) return []
  const title = `The ${operation.spec.type.toLowerCase()} of cluster ${name} makes no progress`
  return [
    {
      name: 'hold',
      severity: 'warning',
      title,
      reason: reasonOf(operation) ?? 'Unknown',
      cause: hold.cause,
      objects: withNodes(operation),
      since,
      command: `kobe node explain ${name}`,
    },
  ]
}

/**
 * Reports an operation that failed or left nodes out. The entry expires after a day, because the user may not want to
 * repeat the operation. `leftovers` reports damaged workloads separately.
 */
function outcome({ name, operation, now }: Subject): Found[] {
  const { phase, result, message = '', finishedAt: since } = operation?.status ?? {}
  if (operation === undefined || since === undefined || ageOf(since, now) > DAY_MS || isRefused(operation)) return []
  const subject = `The last ${operation.spec.type.toLowerCase()} of cluster ${name}`
  const found = { name: 'outcome', since, command: `kobe node explain ${operation.metadata.name}` }
  if (phase === 'Failed')
    return [
      {
        ...found,
        ...remedyInTwoParts(remedySubjectOf(operation)),
        severity: 'warning',
        title: `${subject} failed`,
        reason: reasonOf(operation) ?? 'Unknown',
        cause: result?.summary ?? message,
        objects: withNodes(operation),
      },
    ]
  return [...Map.groupBy(result?.leftOut ?? [], ({ reason }) => reason)].map(([reason, nodes]) => ({
    ...found,
    name: `left-out/${reason}`,
    severity: 'note',
    title: `${subject} left nodes out`,
    reason,
    cause: someOf([...new Set(nodes.map((node) => node.message))], 1),
    objects: objectsOf('Node', nodes),
  }))
}

/**
 * Reports nodes that an earlier failed operation left down or outdated. A later successful operation on other nodes
 * does not clear this entry.
 */
function earlierFailure({ cluster: { status }, name }: Subject): Found[] {
  const { operation: lock, lastOperation, lastError: cause, failedNodes } = status ?? {}
  if (lock || lastOperation?.phase === 'Failed' || cause === undefined || failedNodes === undefined) return []
  return [
    {
      name: 'earlier-failure',
      severity: 'warning',
      title: `Nodes of cluster ${name} are down or outdated after an earlier failure`,
      reason: NodeReason.EarlierFailureRemains,
      cause,
      objects: failedNodes.map((node) => ({ kind: 'Node', name: node })),
      since: lastOperation?.finishedAt,
      command: `kobe node plan ${name}`,
    },
  ]
}

function leftovers({ cluster: { status }, name }: Subject): Found[] {
  const { damage = [], owedHooks = [] } = status ?? {}
  const shared = {
    severity: 'warning',
    title: `The next operation of cluster ${name} is held`,
    reason: NodeReason.DamageRemains,
    command: `kobe cluster show ${name}`,
  } as const
  const found: Found[] = [
    {
      ...shared,
      name: 'damage',
      cause: `${someOf(damage.map((one) => one.name))} ${damage.length === 1 ? 'has' : 'have'} not recovered from an operation`,
      objects: objectsOf('Workload', damage),
      since: damage[0]?.since,
    },
    {
      ...shared,
      name: 'hooks',
      cause: `these hooks have yet to succeed on ${plural(owedHooks.length, 'node')}: ${[...new Set(owedHooks.flatMap(({ hooks }) => hooks))].join(', ')}`,
      objects: objectsOf('Node', owedHooks),
      since: owedHooks[0]?.since,
    },
  ]
  return found.filter(({ objects }) => objects.length > 0)
}

function blockedPolicy({ cluster: { metadata, status }, name }: Subject): Found[] {
  const stall = status?.policy?.waiting?.stall
  if (!stall?.blocked || stall.reason === NodeReason.Frozen) return []
  const { reason, message: cause, since } = stall
  return [
    {
      name: 'policy',
      severity: 'warning',
      title: `Automatic work on cluster ${name} is blocked`,
      reason,
      cause,
      since,
      objects: objectsOf('ManagedCluster', [metadata]),
      command: `kobe cluster show ${name}`,
    },
  ]
}
