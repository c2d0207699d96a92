/** Defines the report of `kobe node maintain` and `retire`, which extends that of a node operation. */

import type { NodeAccount } from '../../../../api/node-outcomes.ts'
import type { RunPart } from '../../../../core/maintain/record/record.ts'
import type { NodeChange } from '../../../../core/maintain/turns/node-changes.ts'
import type { OperationReport } from '../../../../wording/describe-report.ts'

export interface RunReport extends OperationReport {
  /** A summary that says how many nodes are done, and which are not done, were skipped, joined or vanished. */
  readonly counts?: string
  /** How the run has ended. It differs from the phase of its operation, which also succeeds when the time ends. */
  readonly verdict?: string
  readonly outcomes?: readonly NodeAccount[]
  readonly systems?: readonly NodeChange[]
  /** The processes that have worked on the run, in order. */
  readonly parts?: readonly RunPart[]
}
