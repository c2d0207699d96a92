/**
 * Defines how the kinds of operation differ. The rules that all operations share read a column of `PROFILES`, and never
 * the kind itself, so a safeguard holds for every command unless a column says otherwise. A new kind does not compile
 * until it has a row.
 */

import type { NodesObserved } from '../model.ts'
import { type Way, wayOf } from './way.ts'

/** What becomes of a drained node. Whether a replacement joins before or after the drain is a fact of each batch (`surge.ts`). */
type Fate = 'Returns' | 'Replaced' | 'Removed'

export interface Profile {
  readonly fate: Fate
  /** A command-line run has no ManagedCluster of the user's, and reports its nodes itself. */
  readonly driver: 'Operator' | 'CommandLine'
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
  /** The words of messages: what has happened to a finished node, and what a node is called that must take the pods. */
  readonly words: { readonly done: string; readonly target: string }
}

const UPDATE: Profile = {
  fate: 'Returns',
  driver: 'Operator',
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
  words: { done: 'updated', target: 'changed node' },
}

const MAINTAIN: Profile = {
  ...UPDATE,
  driver: 'CommandLine',
  recordsRestarts: true,
  words: { done: 'maintained', target: 'changed node' },
}

const DRILL: Profile = { ...MAINTAIN, budgetsMayOpen: false, slides: false }

const RETIRE: Profile = {
  ...MAINTAIN,
  fate: 'Removed',
  endedBy: 'Command',
  leavesNoPod: true,
  budgetsMayOpen: false,
  words: { done: 'retired', target: 'staying node' },
}

const PROFILES: Readonly<Record<Way, Profile>> = {
  Update: UPDATE,
  Restart: { ...UPDATE, recordsRestarts: true, words: { done: 'restarted', target: 'changed node' } },
  Upgrade: { ...UPDATE, rollsGroups: false, changesVersion: true, slides: false },
  Rotate: {
    ...UPDATE,
    fate: 'Replaced',
    endedBy: 'Provider',
    launchesMachines: true,
    freezes: true,
    budgetsMayOpen: false,
    words: { done: 'replaced', target: 'new node' },
  },
  Scale: {
    ...UPDATE,
    fate: 'Removed',
    endedBy: 'Provider',
    rollsGroups: false,
    slides: false,
    words: { done: 'removed', target: 'staying node' },
  },
  Power: { ...UPDATE, rollsGroups: false },
  Maintain: MAINTAIN,
  CarefulDrill: DRILL,
  PlainDrill: { ...DRILL, drainsPlainly: true },
  Empty: { ...RETIRE, endedBy: 'Nobody' },
  Retire: RETIRE,
  RetireAndReplace: { ...RETIRE, fate: 'Replaced', words: { done: 'retired', target: 'new node' } },
}

export const profileOf = (observed: Pick<NodesObserved, 'operation' | 'capabilities'>): Profile =>
  PROFILES[wayOf(observed)]

/** Returns true if the drained nodes stay in the cluster, empty and cordoned, until somebody else deletes them. */
export const keepsEmptiedNodes = ({ fate, endedBy }: Profile): boolean => fate === 'Removed' && endedBy !== 'Provider'
