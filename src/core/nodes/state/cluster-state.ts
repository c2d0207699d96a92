/**
 * Defines how operations move a ManagedCluster from state to state. Every move is one compare-and-set. An operation
 * enters a state of its own before it changes anything, and later moves the cluster only out of the state that it set
 * itself.
 *
 *   Created  --Start-->   Starting             Error    --Start-->   stays Error
 *   Stopped  --Start-->   Starting             Created  --Stop-->    stays Created
 *   Alert    --Start-->   Starting             Error    --Stop-->    stays Error
 *   Running  --Stop-->    Stopping             Destroying --Destroy--> stays Destroying
 *   Alert    --Stop-->    Stopping             Running, Alert --Scale--> Scaling
 *   Running  --Rollout--> Updating             Running  --Upgrade--> Upgrading
 *   Alert    --Rollout--> Updating             Alert    --Upgrade--> Upgrading (to resume the same upgrade only)
 *   Running, Alert, Stopped, Error --Destroy--> Destroying
 *
 * Any other operation is refused. Outside of operations, the periodic health scan moves a cluster from Running to
 * Alert, and from Alert through Recovering to Running. It also makes the first check of a Created cluster. A cluster
 * whose operation has disappeared is moved to Alert, unless it is Destroying.
 */
import { ClusterState, type OperationOutcome, type OperationType } from '../../../api/v1alpha1/node-phases.ts'

/** Marks a state in which the operation may run, but which it leaves unchanged both at its start and at its end. */
const UNCHANGED = 'unchanged'

type Entry = ClusterState | typeof UNCHANGED

const ENTRIES: Readonly<Record<OperationType, Partial<Readonly<Record<ClusterState, Entry>>>>> = {
  Rollout: { Running: ClusterState.Updating, Alert: ClusterState.Updating },
  Upgrade: { Running: ClusterState.Upgrading, Alert: ClusterState.Upgrading },
  Scale: { Running: ClusterState.Scaling, Alert: ClusterState.Scaling },
  Start: {
    Created: ClusterState.Starting,
    Stopped: ClusterState.Starting,
    Alert: ClusterState.Starting,
    Error: UNCHANGED,
  },
  Stop: { Running: ClusterState.Stopping, Alert: ClusterState.Stopping, Created: UNCHANGED, Error: UNCHANGED },
  Destroy: {
    Running: ClusterState.Destroying,
    Alert: ClusterState.Destroying,
    Stopped: ClusterState.Destroying,
    Error: ClusterState.Destroying,
    Destroying: UNCHANGED,
  },
}

/** The states that only an operation sets. */
export const OPERATION_STATES: ReadonlySet<ClusterState> = new Set([
  ClusterState.Updating,
  ClusterState.Upgrading,
  ClusterState.Scaling,
  ClusterState.Starting,
  ClusterState.Stopping,
  ClusterState.Destroying,
])

type EntryVerdict =
  | { readonly allowed: true /* If `entered` is absent, the state is kept. */; readonly entered?: ClusterState }
  | { readonly allowed: false; readonly message: string }

/** Returns whether an operation of this type may start on a cluster in this state, and which state the cluster then enters. */
export function entryOf(type: OperationType, state: ClusterState): EntryVerdict {
  const entry = ENTRIES[type][state]
  if (entry === undefined) {
    const from = Object.keys(ENTRIES[type]).join(', ')
    return { allowed: false, message: `the cluster is ${state}; an operation of type ${type} starts from ${from}` }
  }
  return entry === UNCHANGED ? { allowed: true } : { allowed: true, entered: entry }
}

export interface End {
  readonly type: OperationType
  readonly outcome: OperationOutcome
  /** The state that the operation set, if any. */
  readonly entered: ClusterState | undefined
  readonly present: ClusterState
  /** The state that the cluster had before the operation. */
  readonly from: ClusterState
  readonly healthy: boolean
  /** Whether the operation ends before it has started any work, so that the cluster returns to its previous state. */
  readonly giveBack: boolean
}

/**
 * Returns the cluster's state when the operation ends. If the cluster has left the state that the operation set, its
 * state is not changed.
 */
export function endState(end: End): ClusterState {
  if (end.entered === undefined || end.present !== end.entered || end.type === 'Destroy') return end.present
  if (end.giveBack) return end.from
  if (end.type === 'Stop') return end.outcome === 'Succeeded' ? ClusterState.Stopped : ClusterState.Alert
  return end.healthy ? ClusterState.Running : ClusterState.Alert
}
