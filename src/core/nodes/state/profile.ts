/**
 * Defines how the kinds of operation differ. The rules that all operations share read a column of `PROFILES`, and never
 * the kind itself, so a safeguard holds for every command unless a column says otherwise. A new kind does not compile
 * until it has a row.
 */

import type { Driver } from '../../../api/causes.ts'
import type { NodesObserved } from '../model.ts'
import { type Way, wayOf } from './way.ts'

/** What becomes of a drained node. Whether a replacement joins before or after the drain is a fact of each batch (`surge.ts`). */
type Fate = 'Returns' | 'Replaced' | 'Removed'

export interface Profile {
  readonly fate: Fate
  /** Who ends the machine of a node that does not return. After the provider has done so, Kobe also deletes the Node. */
  readonly endedBy: 'Provider' | 'Command' | 'Nobody'
  /** Whether Kobe obtains the replacements from its provider, and tracks them in the ledger (`ledger.ts`). */
  readonly launchesMachines: boolean
  /** Whether a failure freezes the operation, so that it can be resumed, instead of ending it. */
  readonly freezes: boolean
  /** Whether the operation works through the selected nodes, with the settings that their groups had at its start. */
  readonly rollsGroups: boolean
  /** Whether the nodes get a new Kubernetes version in place. That needs every node, and the control plane goes first. */
  readonly changesVersion: boolean
  /** Whether each Node records that it is done, because nothing else about it would show that (`restart.ts`). */
  readonly recordsRestarts: boolean
  /**
   * Whether the operation promises that its nodes are empty and that every pod runs elsewhere. It then excuses no pod
   * for lack of a node, and stops for a pod that comes back to a drained node.
   */
  readonly leavesNoPod: boolean
  /** Whether the drain evicts as `kubectl drain` does, so that only PodDisruptionBudgets delay it. */
  readonly drainsPlainly: boolean
  /** Whether the cluster may have storage operators that relax a PodDisruptionBudget once they see a restart's drain. */
  readonly budgetsMayOpen: boolean
  /** Whether a node may begin while others are in progress (`batches/window.ts`). */
  readonly slides: boolean
  /** Whether a batch fills up from one zone, because the user has no node groups with which to keep zones apart. */
  readonly groupsByZone: boolean
  /** Whether a suspect node is due again. Otherwise the provider decides which nodes are due. */
  readonly retakesSuspects: boolean
  /** Whether virtual nodes are left out under every provider, and not only under `reboot`. */
  readonly skipsVirtualNodes: boolean
  /** Whether the time of the user's commands is added to a node's deadline. */
  readonly excusesCommandTime: boolean
  /** Whether `lock.done` includes the nodes from before a resume, which another operation has changed. */
  readonly countsEarlierParts: boolean
  /** Whether the operation is one part of a run, whose next part may begin a day later, after its nodes were back in service. */
  readonly worksInParts: boolean
  /** Whether the result only counts the nodes, because the caller lists them with the outcomes of their commands. */
  readonly onlyCountsNodes: boolean
  readonly words: Words
}

interface Words {
  /** What has happened to a finished node. */
  readonly done: string
  /** What a node is called that must take the pods. */
  readonly target: string
  /** Whether remedies name the fields of a ManagedCluster or command-line options. */
  readonly remediesFor: Driver
  /** What precedes the message that another operation is at work on the same nodes. */
  readonly rivalPrefix: string
  /** How to go on without an unreachable node whose machine is off. */
  readonly withoutDeadNode: string
  /** The setting with which the operation goes on beside NotReady workers. */
  readonly unreadyHint: string
  /** Since when workloads have been short of pods. */
  readonly damagedSince: string
  /** How to accept that damage, unless the advice depends on the operation that has caused it. */
  readonly acceptDamage?: string
}

const OPERATOR_WORDS: Words = {
  done: 'updated',
  target: 'changed node',
  remediesFor: 'operator',
  rivalPrefix: 'this cluster is registered twice: ',
  withoutDeadNode: 'name it with --node in a new run',
  unreadyHint: 'with repair.unreadyWorkers: CountInGroup, the other workers go on within maxUnavailable',
  damagedSince: 'an earlier operation',
}

const RUN_WORDS: Words = {
  done: 'maintained',
  target: 'changed node',
  remediesFor: 'maintain',
  rivalPrefix: '',
  // A new run is refused while the failed one is unfinished, and its command may not reach a machine that is off.
  withoutDeadNode: 'delete its Node and resume',
  unreadyHint: 'with --allow-unready-workers, the other workers go on within --max-unavailable',
  damagedSince: 'the run last stopped',
  acceptDamage: 'go on with --accept-damage',
}

const UPDATE: Profile = {
  fate: 'Returns',
  endedBy: 'Nobody',
  launchesMachines: false,
  freezes: false,
  rollsGroups: true,
  changesVersion: false,
  recordsRestarts: false,
  leavesNoPod: false,
  drainsPlainly: false,
  budgetsMayOpen: true,
  slides: true,
  groupsByZone: false,
  retakesSuspects: true,
  skipsVirtualNodes: false,
  excusesCommandTime: false,
  countsEarlierParts: false,
  worksInParts: false,
  onlyCountsNodes: false,
  words: OPERATOR_WORDS,
}

const MAINTAIN: Profile = {
  ...UPDATE,
  recordsRestarts: true,
  groupsByZone: true,
  retakesSuspects: false,
  skipsVirtualNodes: true,
  excusesCommandTime: true,
  countsEarlierParts: true,
  worksInParts: true,
  onlyCountsNodes: true,
  words: RUN_WORDS,
}

const DRILL: Profile = { ...MAINTAIN, budgetsMayOpen: false, slides: false }

const RETIRE: Profile = {
  ...MAINTAIN,
  fate: 'Removed',
  endedBy: 'Command',
  leavesNoPod: true,
  budgetsMayOpen: false,
  words: { ...RUN_WORDS, done: 'retired', target: 'staying node' },
}

const PROFILES: Readonly<Record<Way, Profile>> = {
  Update: UPDATE,
  Restart: { ...UPDATE, recordsRestarts: true, words: { ...OPERATOR_WORDS, done: 'restarted' } },
  Upgrade: { ...UPDATE, rollsGroups: false, changesVersion: true, slides: false },
  Rotate: {
    ...UPDATE,
    fate: 'Replaced',
    endedBy: 'Provider',
    launchesMachines: true,
    freezes: true,
    budgetsMayOpen: false,
    words: { ...OPERATOR_WORDS, done: 'replaced', target: 'new node' },
  },
  Scale: {
    ...UPDATE,
    fate: 'Removed',
    endedBy: 'Provider',
    rollsGroups: false,
    slides: false,
    words: { ...OPERATOR_WORDS, done: 'removed', target: 'staying node' },
  },
  Power: { ...UPDATE, rollsGroups: false },
  Maintain: MAINTAIN,
  CarefulDrill: DRILL,
  PlainDrill: { ...DRILL, drainsPlainly: true },
  Empty: { ...RETIRE, endedBy: 'Nobody' },
  Retire: RETIRE,
  RetireAndReplace: { ...RETIRE, fate: 'Replaced', words: { ...RETIRE.words, target: 'new node' } },
}

export const profileOf = (observed: Pick<NodesObserved, 'operation' | 'capabilities'>): Profile =>
  PROFILES[wayOf(observed)]

/** Returns true if the drained nodes stay in the cluster, empty and cordoned, until somebody else deletes them. */
export const keepsEmptiedNodes = ({ fate, endedBy }: Profile): boolean => fate === 'Removed' && endedBy !== 'Provider'
