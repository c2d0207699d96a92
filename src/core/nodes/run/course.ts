/** Defines what a kind of operation has to say about a node's turn. The loop in `plan-batch.ts` does everything else. */

import type { Batch, BatchNode } from '../../../api/v1alpha1/batch-status.ts'
import type { BatchSelection } from '../batches/pick-batch.ts'
import type { ClusterNode } from '../model.ts'
import type { NodeAction } from '../state/action.ts'
import type { Ledger } from '../state/ledger.ts'
import type { Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import type { NextStep, StepView } from '../state/step-view.ts'

/** Returns the node's next step in this stage, or undefined once the stage is finished. */
export type Stage = (facts: RunFacts, member: ClusterNode, entry: BatchNode) => NextStep | undefined

/** `member` is undefined if neither the node's machine nor its Node is known. */
type StepOf<Result> = (facts: RunFacts, member: ClusterNode | undefined, entry: BatchNode) => Result

export interface Course {
  /** The column of the table in `interruptions.ts` that says how the node's turn reacts to each event. */
  readonly column: 'Returns' | 'Retired' | 'Replaced' | 'ScaledDown'
  /** Finds the node of an entry. By default, it is found by its name. */
  readonly memberOf?: (facts: RunFacts, entry: BatchNode) => ClusterNode | undefined
  /** The stages that can be undone. A node is in the first one that is not finished. */
  readonly before: readonly Stage[]
  /** The step that follows these stages, and passes the point of no return. */
  readonly commit: StepOf<NextStep>
  /** Returns the step of a node that is past that point, and undefined for a node that is still up and unchanged. */
  readonly after: StepOf<NextStep | undefined>
  /** Returns the step of a node that has failed, was skipped or was withdrawn. */
  readonly cleanUp: StepOf<NextStep>
  /** Whether all nodes go or none does. No node then begins a stage before all have finished the previous one. */
  readonly together?: boolean
  /** Returns the problems that hold every node before its point of no return. By default, these are the preflight checks. */
  readonly pauses?: (facts: RunFacts, batch: Batch, views: readonly StepView[]) => Problem[]
  /** Plans the new machines that the batch needs. */
  readonly supply?: (facts: RunFacts, batch: Batch) => Supply
  /** Returns the write with which these nodes join a window. By default, it only adds their entries. */
  readonly claim?: (facts: RunFacts, pick: BatchSelection) => Step
  /** Returns the record of outstanding replacements and surges to store when the batch closes. */
  readonly close?: (facts: RunFacts, views: readonly StepView[]) => Ledger
}

export interface Supply {
  readonly actions: readonly NodeAction[]
  /**
   * A message that says what the batch waits for. It is absent once every replacement that is due is in service, and
   * may be absent if `failure` is set.
   */
  readonly waits?: string | undefined
  /**
   * What the replacement of each old node waits for, by the name of the old node. The map is absent if a scaling group
   * launches the machines.
   */
  readonly waitsByNode?: ReadonlyMap<string, string | undefined> | undefined
  readonly failure?: Problem | undefined
}
