/** Defines what a hazard consists of, and what it may expect of the ways in which Kobe takes a node away. */

import type { Overrides } from '../../../src/api/v1alpha1/overrides.ts'
import type { App } from '../../explore/clusters/scenario.ts'
import type { Cell } from './cell.ts'

/** What becomes of a drained node. It is replaced either after its successor has joined, or before that. */
export type Fate = 'returns' | 'replacedAfter' | 'replacedBefore' | 'removed'

/** All that a hazard knows of a way. The command is missing on purpose, so that no expectation can depend on it. */
export interface Traits {
  readonly fate: Fate
  /** Whether Kobe, or the user's command, ends the machine. */
  readonly endsMachine: boolean
  /** Whether a successor gets the labels and taints that somebody set on its predecessor. */
  readonly copiesLabels: boolean
  /** Whether a pod that comes back to a drained node stops the operation, as it does in a retirement. */
  readonly promisesEmptyNodes?: boolean
  /** Whether Kobe adds the successors itself, so that it asks no autoscaler for room. */
  readonly addsMachines?: boolean
  /** Whether an operator drives it, which can be frozen and can force a drain. */
  readonly isOperator?: boolean
  /** Whether the machines either all go or all stay. */
  readonly isAllOrNothing?: boolean
  /** Whether the next node begins as soon as a place is free, and does not wait for a whole batch. */
  readonly slides?: boolean
  /** Whether it takes the bystanders too. */
  readonly takesEveryNode?: boolean
  /** Whether the hazard is widened, so that an empty worker has had its turn before the chosen ones. */
  readonly isWide?: boolean
}

export interface Expectation {
  /** A refusal, a freeze and a success that leaves nodes out all count as a stop. */
  readonly ends: 'succeeds' | 'stops' | 'either'
  /** The most workers that may be restarted, upgraded, terminated or called deletable. */
  readonly costs?: number
  /** Whether `costs` is about a bad change, and so includes the empty workers of a widened hazard that get that change. */
  readonly countsEmptyWorkers?: boolean
  /** Workers that must not go down. */
  readonly spares?: readonly string[]
  /** Workers that must have been emptied although the operation stops. */
  readonly empties?: readonly string[]
  /** The number of pods that must serve at every moment, by the name of their app or Service. */
  readonly keeps?: Readonly<Record<string, number>>
  /** Apps that must have all their pods after a stop. After a success, every app must have as many as before. */
  readonly restores?: readonly string[]
  /** Whether the user has accepted that a success leaves pods without a node. */
  readonly strandsPods?: boolean
  /** Whether a stop must leave no worker cordoned, unless it is a target. */
  readonly givesBack?: boolean
  /** What the result of a stop must say. */
  readonly names?: readonly RegExp[]
  /** What the result of a success must say. */
  readonly reports?: readonly RegExp[]
  /** What one line of the plan must say, for each entry. Only the runs of the command line make a plan here. */
  readonly foretells?: readonly RegExp[]
  /** What a warning must say during the run, however it ends. */
  readonly warns?: readonly RegExp[]
  /** What no message may say, during the run or at its end. */
  readonly neverSays?: RegExp
}

export interface Workload extends App {
  /** The numbers of the workers on which its first pods start. By default, they take turns over the chosen workers. */
  readonly homes?: readonly number[]
}

export interface Settings {
  readonly nodeTimeout?: string
  /** `default` leaves it unset. Without a value, it is short where nodes return, and the default elsewhere. */
  readonly soak?: string
  readonly drainTimeout?: string
  readonly jobTimeout?: string
  readonly loadBalancerDelay?: string
  readonly maxUnavailable?: number
  readonly makeRoom?: boolean
  /** Only an operator has this setting. */
  readonly onTimeout?: 'Force'
  readonly overrides?: Overrides
  /** Only a command line has these two. */
  readonly maxFailed?: number
  readonly skip?: readonly string[]
}

export interface Hazard {
  /** The number of workers that the operation takes, from `worker-1` on. Default: 2. */
  readonly chosen?: number
  /** The number of further workers, which are no targets. Only an upgrade takes them too, because it takes every node. */
  readonly bystanders?: number
  /** Where nodes are removed, the number of workers that are added as the targets. Default: as many as are chosen. */
  readonly staying?: number
  /** Whether the user names the nodes, which makes one that is not Ready count as dead. Otherwise a label chooses them. */
  readonly namesNodes?: boolean
  /** Empty workers that the operation takes too, so that several nodes are in progress. `widened` sets them. */
  readonly companions?: readonly string[]
  /** Whether those have a taint that no pod tolerates. */
  readonly closesCompanions?: boolean
  /** A further worker, which is switched off before the apps are installed. `besideDeadWorker` sets it. */
  readonly deadWorker?: string
  readonly apps: readonly Workload[]
  readonly settings?: Settings
  /** Runs before the apps are installed. */
  prepare?(cell: Cell): void
  /** Runs once the apps are Ready, right before the operation. */
  begin?(cell: Cell): void | Promise<void>
  /** The operator or the command is killed once, as soon as this returns true, and is then started again. */
  isKilledWhen?(cell: Cell): boolean
  /** Only `kobe node maintain` has parts whose scripts may differ, so such a hazard runs under no other way. */
  readonly parts?: Parts
  expects(way: Traits): Expectation
}

interface Parts {
  readonly isScheduled?: true
  /** A part is cancelled once this returns true for the commands that it has started, and the run is then resumed. */
  ends(commands: number, part: number): boolean
  beforeResume(cell: Cell, part: number): void
}

/** The worker that goes first in a widened hazard, because most ways begin with a single node. */
const LEAD = 'worker-0'

/** Returns the hazard with three nodes at a time. After the lead, its chosen workers go beside each other and beside empty ones. */
export function widened(hazard: Hazard): Hazard {
  const companions = [LEAD, 'worker-91', 'worker-92'].slice(0, Math.max(1, 4 - (hazard.chosen ?? 2)))
  return { ...hazard, companions, settings: { ...hazard.settings, maxUnavailable: 3 } }
}

const DEAD = 'worker-99'

/** Returns the hazard in a cluster with a dead worker, which the user has set aside in the given way. */
export const besideDeadWorker = (hazard: Hazard, by: 'skip' | 'maxFailed'): Hazard => ({
  ...hazard,
  deadWorker: DEAD,
  settings: { ...hazard.settings, ...(by === 'skip' ? { skip: [DEAD] } : { maxFailed: 1 }) },
})

export const byFate =
  (expectations: Readonly<Record<Fate, Expectation>>) =>
  ({ fate }: Traits): Expectation =>
    expectations[fate]

/** The number of nodes or machines that a bad change may cost before the first trial finds it. */
export const COST_OF_BAD_CHANGE: Readonly<Record<Fate, number>> = {
  returns: 1,
  replacedAfter: 0,
  replacedBefore: 1,
  removed: 0,
}

export const deployment = (name: string, replicas: number, more: Partial<Workload> = {}): Workload => ({
  ...{ name, kind: 'Deployment', replicas },
  ...more,
})

export const daemonSet = (name: string, more: Partial<Workload> = {}): Workload =>
  deployment(name, 0, { kind: 'DaemonSet', ...more })

export const statefulSet = (name: string, replicas: number, more: Partial<Workload> = {}): Workload =>
  deployment(name, replicas, { kind: 'StatefulSet', spec: { podManagementPolicy: 'Parallel' }, ...more })
