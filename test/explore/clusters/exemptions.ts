/**
 * Lists everything that the observer accepts although one of its rules objects. Each entry names the rule of
 * `design/architecture.md` that allows it. The uses are counted, so that an exemption which has grown too wide shows.
 */

export const EXEMPTIONS = {
  // Evictions
  unavoidableGap: ['N29', 'the eviction of a last Ready pod that has no sibling on a working node'],
  pinnedTogether: ['N27', 'pods that must wait for the same node going together'],
  budgetDecides: ['N15', 'any pace, down to the last pod, under a budget that covers every pod'],
  unpacedOwner: ['N20', 'any pace, down to the last pod, for a ReplicaSet, a Recreate Deployment and one that grows'],
  jobEnds: ['N14', "the eviction of a Job's pod, which the result has to name"],
  failsByItself: ['N22', 'the loss of a pod that fails by itself'],
  harmlessPreemption: ['N26', 'the preemption of a last pod that has no budget and fits elsewhere'],
  preemptionByRepair: ['N26', "a preemption by the successor of a dead node's pod, until that node is replaced"],
  forcedDeletion: ['N15', 'whatever the deletion of a pod costs, once a forced drain has had its whole time'],
  forcedWithoutRoom: [
    'N41',
    'a pod without a node after a forced drain, which keeps its deadline and so makes no room',
  ],
  roomLostToFault: ['N41', 'a pod without a node while a target is closed or without power, which has taken the room'],
  givenBack: ['N34', 'a second move of a pod from a node that was given back to it while a target had a fault'],
  secondFailover: ['N27', 'a second failover beside ingredients that may block or reorder nodes'],

  // Cordons
  besideAnotherCordon: ['N14', 'a cordon while a workload is short or a hook is owed, beside another cordoned node'],
  damagedNodeFirst: ['N21', 'such a cordon of the node that has the broken pod, the failed hook or a closure'],
  unusedReplacement: ['N21', "the cordon of a replacement without pods while its predecessor's hook is owed"],
  successorHasDaemon: ['N26', 'a cordon beside a failing revision of a DaemonSet, if the successor has a Ready pod'],
  forcedCordon: ['N26', 'the cordon of a blocked node under a forced drain'],
  earlierClosure: ['N34', 'a cordon beside a node that an earlier operation closed'],

  // Nodes that go down
  repair: ['N37', 'a dead or faulty node that goes without a soak, a recovery or the stop of its DaemonSet pods'],
  forcedWithoutSoak: ['N30', 'a node that goes without a soak under a forced drain'],
  podWaitsForBatch: ['N14', 'a node that goes without a proof or soak while an evicted pod waits for the batch'],
  checkWhilePodWaits: [
    'N35',
    'a node that goes beside a failing service check while an evicted pod waits for the batch',
  ],
  podWaitsForSuccessor: [
    'N38',
    "a machine that goes while a workload is short, if its pod waits for that machine's successor",
  ],

  // Results
  tooEarlyToSuspect: [
    'N30',
    'a result that names failing pods but no suspect, if they have failed for under two minutes',
  ],
  stillSuspect: ['N30', 'a node that stays suspect after its fault was mended, because no repeat has changed it'],
  closedBeforeMovedPod: ['N45', 'a result that ignores a staying node which closed before it took a moved pod'],
  closedButEndedFirst: ['N34', 'a failure that does not name a closed node, if something else has ended the operation'],
  closedWithoutDaemon: ['N16', 'no suspect for a closed node that has failed its own turn for a missing DaemonSet pod'],
  untestableCheck: [
    'N35',
    'no suspect for a check that failed after the two soaks, or that no move of pods could test',
  ],
  oneStayingSuspect: ['N37', 'a result that names only one of the staying nodes on which pods served badly'],
  unforeseeable: ['N23', 'a check that misses what tenants, hooks, a forced drain or a fault of the targets do later'],
  preemptedInWideRun: [
    'N24',
    'a check, which assumes one node at a time, that misses a preemption of a wider run whose result says so',
  ],
  unwatchedGap: ['N31', 'an unreported gap in a time that the result names as not watched, or right beside a kill'],
  invisibleGap: ['N24', 'an unreported gap that was over before a node without power turned NotReady'],
  shortGap: ['N24', 'an unreported gap that is shorter than the 50 reported ones'],

  // Stops
  blockedNode: ['N18', 'an undone node that an ingredient blocks, that keeps a majority, or whose pods have no place'],
  unreachableNode: ['N39', 'an undone dead node whose machine nobody ends'],
  allOrNothing: ['N37', 'a scale-down that removes nothing because one node is blocked'],
  shortWorkload: ['N14', 'a stop while a workload is short or a hook has failed'],
  changedWhileShort: ['N22', 'a stop that names a workload which its tenant changed before Kobe saw it recover'],
  deadNode: ['N1', 'a stop beside a dead node that uses up the budget, and an upgrade or scale-down beside any'],
  daemonTypo: ['N9', "a replacement that a DaemonSet's typo stops"],
  takenReplacement: ['N9', 'a rotation whose replacement was taken by pods that arrived while it booted'],
  faultOfTargets: ['N30', 'a stop or refusal while a fault of the targets lasts (also N33 to N35)'],
  crashesEverywhere: ['N22', 'a stop that names a workload whose evicted pod had not yet failed repeatedly'],
  webhookIsDown: ['N21', 'a stop that names a webhook for all pods which has no Ready pod'],
  nodeIsDown: ['N1', 'a failure that leaves no node undone, while a node is not Ready'],
  lateOnlyCopy: ['N11', 'a failure that leaves no node undone, and names the only copy of a volume on a chosen node'],
} as const satisfies Record<string, readonly [rule: string, accepts: string]>

export type Exemption = keyof typeof EXEMPTIONS

export type Uses = Partial<Record<Exemption, number>>

/** Returns `applies`, and counts a use if it is true. Ask only where a verdict would otherwise follow. */
export type Accepts = (exemption: Exemption, applies?: unknown) => boolean

export const countingIn =
  (uses: Uses): Accepts =>
  (exemption, applies) => {
    if (applies) uses[exemption] = (uses[exemption] ?? 0) + 1
    return Boolean(applies)
  }
