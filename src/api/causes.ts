/**
 * Provides the sentences that tell a user why a node operation waits or has failed, and what to do about it. The
 * operator stores these sentences in the status, and `remedy.ts` adds the command that continues the operation. Two
 * causes count as the same if they have the same reason and objects, even if their messages differ.
 */
import { someOf } from '../base/some-of.ts'
import { NodeReason } from './v1alpha1/node-reasons.ts'

export interface Cause {
  readonly reason: string
  /** The affected pods or PersistentVolumeClaims, as `namespace/name`. */
  readonly objects?: readonly string[] | undefined
}

export const causeKey = ({ reason, objects = [] }: Cause): string => [reason, ...objects].join(' ')

/**
 * Removes prefixes such as `DrainFailed: ` from a message before it is shown to a person. Stored messages keep these
 * reason codes, because scripts match them.
 */
export const withoutCodes = (message: string): string =>
  message.replace(/(?<=^|\. |Earlier: |frozen: )(\w+): /g, (start, word) =>
    Object.hasOwn(NodeReason, word) ? '' : start,
  )

/** Returns each distinct message once, after the names of the nodes that share it. */
export const byCause = (nodes: readonly { readonly name: string; readonly message: string }[]): string[] =>
  [...Map.groupBy(nodes, ({ message }) => message)].map(
    ([message, same]) => `${same.map(({ name }) => name).join(', ')}: ${message}`,
  )

/**
 * The program that runs a node operation. Remedies differ by driver, because `kobe node maintain` and `kobe node
 * retire` are configured with command-line options, and the operator with the fields of a ManagedCluster.
 */
export type Driver = 'operator' | 'maintain' | 'retire'

const byBudget = (pods: string, budgets: string): string =>
  budgets.includes(', ')
    ? `budgets ${budgets} allow no eviction of ${pods}`
    : `${budgets ? `budget ${budgets}` : 'a budget'} allows no eviction of ${pods}`
const byWebhook = (pods: string): string => `a webhook denies the eviction of ${pods}`

/** The message for each reason why pods remain on a node during a drain or its preview, ordered from most to least serious. */
const DRAIN_CAUSES = {
  Unmanaged: (pods) => `no controller would recreate ${pods}`,
  EmptyDir: (pods) => `the emptyDir data of ${pods} would be lost`,
  SeveralBudgets: (pods, budgets) => `${pods} cannot be evicted under several budgets (${budgets})`,
  Forbidden: (pods) => `Kobe may not evict ${pods}`,
  DaemonSetUnknown: (pods) => `the DaemonSet of ${pods} cannot be read`,
  WebhookDenied: byWebhook,
  Denied: byWebhook,
  ZeroBudget: (pods, budgets) =>
    `${budgets.includes(', ') ? `budgets ${budgets} never allow` : `budget ${budgets} never allows`} an eviction of ${pods}`,
  ClosedBudget: byBudget,
  BudgetExhausted: byBudget,
  DoNotDisrupt: (pods) => `the annotation do-not-disrupt protects ${pods}`,
  LongJob: (pods) => `${pods} must finish first`,
  ServerError: (pods) => `the API server fails to evict ${pods}`,
  NoAnswer: (pods) => `the API server has not answered the eviction of ${pods}`,
  Throttled: (pods) => `the API server throttles the eviction of ${pods}`,
  Conflict: (pods) => `another write has delayed the eviction of ${pods}`,
  SuccessorNotReady: (claims) => `no new pod is Ready with the claim ${claims}`,
  VolumeAttached: (claims) => `the volume of ${claims} is still attached`,
  AwaitsSuccessor: (pods) => `${pods} must stay until another replica is Ready`,
  Terminating: (pods) => `${pods} must stop first`,
  LongGracePeriod: (pods) => `the grace period of ${pods} is longer than the drain waits`,
  ToleratesCordon: (pods) => `${pods} may come back despite the cordon, and go down with the node`,
  NotTried: (pods) => `${pods} will be evicted next`,
} as const satisfies Record<string, (objects: string, budgets: string) => string>

export interface DrainCause extends Cause {
  readonly reason: keyof typeof DRAIN_CAUSES
  readonly budgets: readonly string[]
  /** Advice that is specific to this workload. If set, it replaces the general remedy for `reason`. */
  readonly advice?: string | undefined
}

/** Returns the rank of a drain cause. A lower number is more serious. */
export const rankOfCause = (reason: DrainCause['reason']): number => Object.keys(DRAIN_CAUSES).indexOf(reason)

/** Reports whether a cause is a normal part of a healthy drain. Such a cause is not shown as something that the drain waits for. */
export const isRoutine = ({ reason }: Cause): boolean => reason === 'Terminating' || reason === 'NotTried'

const FIND_ROOM =
  "find out why no node takes the placeholders, also from the autoscaler's log and the Events of its pools"
const REPAIR_NODES = 'repair or remove the nodes that are down'
const REPAIR_PODS = 'find out with `kubectl describe pod` why those pods do not run, and repair that'

/**
 * The remedies that differ for `kobe node retire`, which otherwise uses those of `kobe node maintain`. The entry for
 * `NodeSuspect` is short because the command adds its own advice to the same error.
 */
const RETIREMENT_REMEDIES: Readonly<Record<string, string | undefined>> = {
  NoRoom: 'add a node or relax the constraints of the pods; if an autoscaler adds nodes, use --make-room',
  NodeSuspect: 'find out why pods do not work on the suspect node',
  NodeNotEmpty:
    'switch off the machine of a node that is down, and add --assume-done with its name; or move the pods that have come back',
  NodeTimeout: 'remove what the node waits for, or raise --node-timeout',
  OldPoolGrows:
    'keep the old pool from growing, and retire its new nodes too with --abort and a new run; or accept them with --resume --allow-pool-growth',
  NoReplacement:
    'find out why the scaling group adds no working node, or raise --node-timeout; cordon a broken new node, because it takes other pods',
  DaemonSetsNotReady: undefined,
}

type Advice = string | Readonly<Record<Exclude<Driver, 'retire'>, string>>

const RAISE_THE_LIMITS: Advice = {
  operator: 'raise drain.timeout, and nodeTimeout if that is shorter, or set drain.gracePeriodSeconds',
  maintain: 'raise --drain-timeout, and --node-timeout if that is shorter',
}

const REMEDIES: Readonly<Record<string, Advice>> = {
  Unmanaged: {
    operator: 'move it, or set spec.drain.force in the ManagedCluster to delete it',
    maintain: 'move it, or add --force to delete it',
  },
  EmptyDir: 'move it, or set spec.drain.deleteEmptyDirData in the ManagedCluster',
  SeveralBudgets: 'leave only one',
  Forbidden: 'grant create on pods/eviction',
  DoNotDisrupt: 'wait for its end, or remove the annotation',
  LongGracePeriod: RAISE_THE_LIMITS,
  Frozen: 'wait until the freeze is no longer needed',
  DrainFailed: 'remove what keeps the pods on the node',
  NoRoom: {
    operator:
      'add a node, relax the constraints of the pods, or accept the outage with --allow-no-room; if an autoscaler adds nodes, set spec.drain.makeRoom in the ManagedCluster',
    maintain:
      'add a node, relax the constraints of the pods, or accept the outage with --allow-no-room; if an autoscaler adds nodes, use --make-room',
  },
  RoomPending: {
    operator: `${FIND_ROOM}, or raise spec.nodeTimeout`,
    maintain: `${FIND_ROOM}, or raise --node-timeout`,
  },
  PodsPending: 'add a node if those pods lack room, or find out with `kubectl describe pod` why they do not run',
  PodsFailing: REPAIR_PODS,
  PodsNotReady: REPAIR_PODS,
  DamageRemains: 'repair the workload, or add --accept-damage',
  NodeSuspect: 'find out what is wrong with the suspect node, and correct the change',
  NodeLacksResources: 'check the driver and the device plugin on that node',
  NodeSilent: REPAIR_NODES,
  NodeUnreachable:
    'bring the node back, or delete its Node; if the command reboots nodes late, add --reboots or raise --settle-time',
  NodeWriteRefused: 'let Kobe change that Node, or exempt it from the admission rule',
  PreflightFailed: REPAIR_NODES,
  BudgetSpent: REPAIR_NODES,
  QuorumAtRisk: 'repair or remove the unhealthy member of etcd',
  NoData: "restore Kobe's access to the cluster and its provider",
  CommandFailed: "read the command's output, and check the node",
  SetAside: 'repair the nodes that were set aside',
  DaemonSetsNotReady: 'read the log of that pod',
  LocalData: 'move the data and delete the volume, or accept its loss with --discard-volume',
  NodeTimeout: {
    operator: "look at the machine's console, and repair it; uncordon a new node that is cordoned",
    maintain: 'check the node, or add --no-reboots if the command does not reboot it',
  },
  HookFailed: "read the log of the hook's Job",
  Restored: 'remove the cause at the provider, such as a lack of capacity',
  StartFailed: 'free some capacity at the provider',
  InsufficientCapacity: 'free some capacity at the provider',
  HealthCheckFailing: {
    operator: 'repair what the check has found, or add --skip-check with its name',
    maintain: 'repair what the check has found',
  },
  RecoveryCheckFailing: {
    operator: "wait until the check passes, or raise the check's recoveryTimeout",
    maintain: 'wait until the check passes, or raise --recovery-timeout',
  },
}

/** What has made a drain fail: a cause for which pods remain, that the node itself is down, or that another node's cordon keeps a budget closed. */
export type Obstacle = DrainCause['reason'] | 'NodeDown' | 'ForeignCordon'

const OPEN_THE_BUDGET = 'relax that budget, or make more of its pods Ready'
const ASK_THE_WEBHOOK = "find out from the webhook's answer why it denies the eviction"
const CHECK_THE_SERVER = 'check the API server, and the webhooks that it calls for an eviction'

/** The remedies of a drain that has failed. */
const DRAIN_REMEDIES: Readonly<Record<Obstacle, Advice>> = {
  NodeDown: 'bring back the node that is down, because its pods cannot leave it until then',
  ForeignCordon: 'ask whoever has cordoned the node that the Pending pod needs, and uncordon it when they are done',
  Unmanaged: 'move the pods that have no controller, or let Kobe delete them',
  EmptyDir: 'move the pods that have such data, or let Kobe delete it',
  LongGracePeriod: RAISE_THE_LIMITS,
  SeveralBudgets: 'leave only one budget that selects those pods',
  Forbidden: 'let Kobe create pods/eviction',
  DaemonSetUnknown: 'let Kobe read DaemonSets',
  WebhookDenied: ASK_THE_WEBHOOK,
  Denied: ASK_THE_WEBHOOK,
  ZeroBudget: OPEN_THE_BUDGET,
  ClosedBudget: OPEN_THE_BUDGET,
  BudgetExhausted: OPEN_THE_BUDGET,
  DoNotDisrupt: 'wait until those pods have ended, or remove their annotation do-not-disrupt',
  LongJob: 'wait until those pods have finished',
  ServerError: "repair what the API server's answer names, which is often a webhook that is down",
  NoAnswer: CHECK_THE_SERVER,
  Throttled: CHECK_THE_SERVER,
  Conflict: 'find out what keeps changing those pods or their budget',
  SuccessorNotReady: 'find out with `kubectl describe pod` why the new pod of that claim is not Ready',
  VolumeAttached:
    "find out with `kubectl get volumeattachments` and the storage driver's log why the volume does not detach",
  AwaitsSuccessor: 'find out with `kubectl describe pod` why no other replica becomes Ready',
  Terminating: 'find out with `kubectl describe pod` why those pods do not stop, such as for a finalizer',
  ToleratesCordon: "remove those pods' toleration of the cordon",
  NotTried: RAISE_THE_LIMITS,
}

/** Returns the remedy for a reason code, or for what has made a drain fail, or undefined if this file has none for that driver. */
export function remedyFor(
  reason: string | undefined,
  driver: Driver = 'operator',
  obstacle?: string,
): string | undefined {
  if (driver === 'retire' && Object.hasOwn(RETIREMENT_REMEDIES, reason ?? '')) return RETIREMENT_REMEDIES[reason ?? '']
  const remedy = DRAIN_REMEDIES[obstacle as Obstacle] ?? REMEDIES[reason ?? '']
  return typeof remedy === 'object' ? remedy[driver === 'operator' ? driver : 'maintain'] : remedy
}

export function describeDrainCause(
  { reason, objects = [], budgets, advice }: DrainCause,
  driver: Driver | undefined,
): string {
  return [DRAIN_CAUSES[reason](someOf(objects), budgets.join(', ')), advice ?? remedyFor(reason, driver)]
    .filter(Boolean)
    .join(': ')
}

/** The beginning of the sentence that names the workloads which are down. It comes first in a headline. */
export const DOWN = 'Down: '

/** The part of a headline which says that users were affected, although every workload may have kept a Ready pod. */
export const SERVICE_CHECK_FAILED = 'A service check failed'
