/** What a reader should do about a reason, for the last column of `docs/reference/reasons.md`. Links start from that page. */
import type { NodeReason } from '../../src/api/v1alpha1/node-reasons.ts'
import type { Reason } from '../../src/api/v1alpha1/reasons.ts'

export const NODE_REMEDIES: Partial<Record<keyof typeof NodeReason, string>> = {
  DrainFailed: 'See [A drain failed](../guides/runbook-rollout-stopped.md#a-drain-failed).',
  NoRoom:
    "Add capacity, relax the pod's constraints, or use `--allow-no-room`. Beside an autoscaler, use [`--make-room`](autoscalers.md). See [the details](pods-and-data.md#room-for-evicted-pods).",
  RoomPending:
    "Read the quoted Event and the autoscaler's log, and correct its pools or Kobe's permissions. See [the details](autoscalers.md#if-no-room-comes).",
  OldPoolGrows:
    'Keep the old pool from growing, abort the run, and start a new one. Or resume with `--allow-pool-growth`. See [the details](autoscalers.md#nodes-that-join-during-an-operation).',
  PodsPending:
    'Fix the cause that the message quotes. Starting another operation does not skip this wait. See [the details](pods-and-data.md#waiting-for-evicted-workloads).',
  PodsFailing:
    'Fix the cause that the message quotes. Starting another operation does not skip this wait. See [the details](pods-and-data.md#waiting-for-evicted-workloads).',
  PodsNotReady:
    'Fix the cause that the message quotes. Starting another operation does not skip this wait. See [the details](pods-and-data.md#waiting-for-evicted-workloads).',
  DamageRemains:
    'An earlier operation left a workload with too few Ready pods. Repair it, or use `--accept-damage`. See [the details](pods-and-data.md#repeat-a-failed-operation).',
  PodMustStay:
    'Evicting the named pod would harm its workload. Apply [the fix for the quoted cause](pods-and-data.md#successors-that-would-be-refused-or-do-harm), or keep the pod from [coming back to its node](safeguards.md#pods-that-come-back).',
  NodeSuspect:
    'Your change has probably broken the named node. Correct the change, and apply it again. See [the details](safeguards.md#after-the-failure).',
  NodeLacksResources:
    'Check the driver, and its device plugin or ResourceSlices, on that node. If the loss is intended, use `--allow-lost-resource`. See [the details](safeguards.md#a-node-that-lacks-a-resource).',
  NodeTakesNoPods:
    'Remove the cause. If the taint is intended, use `--allow-taint`. See [the details](safeguards.md#a-node-that-takes-no-pods).',
  NodeSilent: "Check the machine's console and network. See [the details](safeguards.md#a-node-that-loses-power).",
  NodeUnreachable: "Check the machine's console and network. See [the details](safeguards.md#a-node-that-loses-power).",
  NodeWriteRefused:
    'Allow Kobe to change the named Node, or exempt Kobe from the admission rule that the message quotes.',
  BudgetClosed:
    'Check the operator that manages it, or raise `nodeTimeout`. See [the details](pods-and-data.md#blocked-nodes).',
  PreflightFailed: 'Repair or remove the named nodes that are down.',
  BudgetSpent: 'Repair or remove the named nodes that are down.',
  QuorumAtRisk: 'Repair or remove the unhealthy member of etcd.',
  WaitingForJobs:
    'Do nothing. The operation continues when a long job has finished, or a configured pause is over. See [the details](pods-and-data.md#long-jobs).',
  Baking:
    'Do nothing. The operation continues when a long job has finished, or a configured pause is over. See [the details](pods-and-data.md#long-jobs).',
  NoData:
    "Restore Kobe's access to the cluster or the provider. See [the details](../guides/runbook-rollout-stopped.md#the-operation-does-not-end).",
  NodesLeftOut:
    'Remove the cause that the message names, or [exclude those nodes](node-operations.md#nodes-that-are-left-out).',
  SkippedByName: 'To take the node after all, resume with `--retry NODE`, or start a new run.',
  BeingRemoved: 'Do nothing if the node goes. If the autoscaler keeps it, start a new run.',
  NeededByRun: 'Maintain the node from another machine, or through another API server.',
  SetAside: 'Repair the nodes, and [resume the run](node-maintain.md#going-on-without-a-node).',
  CommandFailed: 'Read its output, check the node, and [resume the run](node-maintain.md#resuming-and-aborting).',
  LateReboot:
    'If your command reboots every node, resume with `--reboots`. Otherwise resume with a longer `--settle-time`, and with `--settle-every-node` if you had turned that off. Add `--retry NODE` or `--assume-done NODE` for the node. See [the details](node-maintain.md#when-a-node-is-back).',
  StrayReboot:
    'Check whether your command reached the wrong machine, or whether something else reboots nodes. Then resume the run.',
  NoReplacement:
    'Find out why the scaling group adds no working node, or [uncordon the new node](safeguards.md#new-nodes-that-are-cordoned). Then resume the operation. See [the details](../guides/retire-a-node-pool.md#replacing-the-machines-of-a-scaling-group).',
  NodeNotEmpty:
    'A drained node has pods again. If they tolerate the cordon, remove that toleration or resume with `--force`. If somebody uncordoned the node, resume with `--retry NODE`. If the node is [unreachable](safeguards.md#unreachable-nodes), switch its machine off, and resume with `--assume-done NODE`. See [the details](safeguards.md#pods-that-come-back).',
  BatchFailed: 'Another node of the same batch failed first. Look at that node.',
  TooManySkipped: 'Too many drains timed out. Fix [the cause](../guides/runbook-rollout-stopped.md#a-drain-failed).',
  WrongGroup: 'Give new machines the labels and the zone that their node group selects.',
  MachinesLeft:
    'A destroy left machines that match no node group. Add a group for them, or remove them at the provider.',
  DaemonSetsNotReady:
    "Read the log of the pod. Its node returns to the load balancers once the pod is Ready. If a Service would [lose a DaemonSet's last pod](safeguards.md#before-a-machine-goes-for-good), let the DaemonSet run on another node.",
  LocalData:
    'Move the data and delete the volume, or accept its loss with `--discard-volume`. See [the details](pods-and-data.md#local-data).',
  TooLarge: 'Give the operator the [memory](systems.md#memory) that the message names, and start the operation again.',
  TooManyDead:
    'Too many nodes are down for an automatic repair. Check the network. Then [repair the nodes](pods-and-data.md#dead-nodes), naming each with `--node`.',
  NodeTimeout: "Check the machine's console, and repair or replace the machine.",
  ProviderRefused: 'The provider rejected a request, or a restart or upgrade failed. Fix the quoted cause.',
  HookFailed: 'Read the log of the named Job. See [the details](../guides/hooks.md#when-a-hook-fails).',
  PullFailed:
    'The pod of a hook or an upgrade could not start. Push its image, or fix the cause that the message quotes.',
  Restored: 'Fix the quoted cause, choose another machine size, or return to the former settings.',
  StartFailed: 'Free some capacity at the provider.',
  InsufficientCapacity: 'Free some capacity at the provider.',
  SettingsNotTaken: "The machine still reports other settings than you asked for. Read the provider's log.",
  HealthCheckFailing:
    'Fix what the check found, or use `--skip-check <name>`. See [the details](health-checks.md#health-checks-of-a-rollout).',
  HealthCheckPending:
    'Fix what the check found, or use `--skip-check <name>`. See [the details](health-checks.md#health-checks-of-a-rollout).',
  RecoveryCheckFailing:
    'A check that must pass between nodes, such as one for storage, still fails. Wait until it passes, or raise its recovery timeout. See [the details](health-checks.md#recovery-checks).',
  NodeCheckFailing:
    'A check that must pass between nodes, such as one for storage, still fails. Wait until it passes, or raise its recovery timeout. See [the details](health-checks.md#recovery-checks).',
  SelectorRefused:
    'Look for a misspelt node, group or check in your request. `kobe cluster show` lists the valid names.',
  ClusterBusy:
    'Wait for the named operation, or run `kobe node cancel <cluster>`. If the message says `registered twice`, another ManagedCluster describes the same cluster. Wait for its operation. If that ManagedCluster no longer exists, remove the annotation `kobe.kunobi.ninja/rollout-owner` from the named node.',
  MaintenanceUnfinished:
    'Wait for the run of `kobe node maintain` or `kobe node retire`. If the run has stopped, [resume or abort it](node-maintain.md#resuming-and-aborting).',
  StateRefused: 'Start a stopped cluster with `kobe cluster start`, or wait for the running operation.',
  Frozen:
    'Fix the cause of the freeze and run `kobe node unfreeze <cluster>`, or cancel the operation. Do the same if a node command exits with 8.',
}

export const POOL_REMEDIES: Partial<Record<keyof typeof Reason, string>> = {
  NotObserved:
    "If kubectl shows this for a pool, apply the pool to the operator's namespace, `kobe-system` by default.",
  CrdOutdated: '[Upgrade the CRDs](pools.md#outdated-crds).',
  UsageRecordDamaged:
    'To get the hours back, restore the ConfigMap `kobe-usage-UID` from a backup. UID is that of the pool.',
  UpgradeFailed: '[Undo](pool-upgrades.md#undo) the upgrade, or correct the template.',
  TemplateFailed: 'Correct the template of the new pool.',
  Pinned: 'The pool ignores its manifest because of `kobe pool undo`. Revert or correct that manifest.',
  AddonNotStarted:
    "An addon's pods do not start. Correct the addon, or undo the upgrade. To upgrade anyway, set the addon's `holdUpgrade` to false.",
  FallbackFailed:
    'Fix the current template. Kobe can no longer refill the pool from [the last template that worked](pool-upgrades.md#waiting-for-a-working-member).',
  NotIsolated:
    "Make the host's network plugin enforce NetworkPolicies, or [accept the risk](../guides/vkobe.md#network-policies).",
  Stranded:
    'Kobe cannot delete a member, because the node that runs the member does not answer. Bring that node back, or delete the Node.',
  WaitingForFinalizer:
    "A member's removal is stuck. Fix the cause in the message; until then, the member counts against `maxClusters`.",
  DestroyFailed:
    "A member's removal is stuck. Fix the cause in the message; until then, the member counts against `maxClusters`.",
  DestroyPending:
    "A member's removal is stuck. Fix the cause in the message; until then, the member counts against `maxClusters`.",
  Quarantined:
    "A member's removal is stuck. Fix the cause in the message; until then, the member counts against `maxClusters`.",
  UnmanagedMember: 'This version of Kobe cannot manage one of the members. Run the version that created that member.',
  FloorNeverSatisfied:
    'Lower [`minReadyDuringUpgrade`](pool-upgrades.md#pace) or allow more extra members, so that Kobe can replace outdated ones.',
  UpgradePaused: 'Run `kobe pool resume`, or raise `upgradePolicy.maxRecycling`.',
  CreatesLimited:
    'Raise `maxConcurrentCreates` to [the value that Kobe suggests](../guides/size-a-pool.md). If members have failed, look for a quota at your provider.',
  SnapshotNoRoom: 'Raise `maxClusters` by one, because Kobe needs an extra member to make a snapshot.',
  SnapshotSlower: 'Set `snapshot.enabled` to false.',
  SpecIgnored:
    "Remove or correct the setting that the message names, such as an unknown time zone, a duration above 365 days, or a version outside 1.34 to 1.36 for Kobe's own control plane.",
}
