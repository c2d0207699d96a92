/**
 * The world that is explored: a simulated cluster, and what the operator has in memory. Time is logical: one tick is longer than a
 * drain may take, and two are longer than a batch may take.
 */

import type { NodeOperation, NodeOperationStatus } from '../../../src/api/v1alpha1/node-operation.ts'
import type { NodeAction } from '../../../src/core/nodes/state/action.ts'
import type { App } from '../../simulate/nodes/apps.ts'
import type { Seen } from '../../simulate/nodes/observe.ts'
import type { NodesWorld } from '../../simulate/nodes/world.ts'
import type { Service } from '../services/service.ts'
import type { NodeBudget, NodeKindName, NodesConfig } from './config.ts'

export const TICK_MS = 400_000

/** One reconcile. Its plan is fixed when it starts, and each write is a separate step. */
export interface NodesPass {
  /** The name of the operation, or undefined for the scanner. */
  readonly operation: string | undefined
  readonly uid: string
  readonly actions: readonly NodeAction[]
  /** The status, which is written last and only if it changed. */
  readonly status?: { readonly of: NodeOperation; readonly to: NodeOperationStatus }
  /** The write that comes next. */
  readonly next: number
  /** The world it was planned in, if no cache lagged. In that world its first write needs no recheck. */
  readonly freshIn?: World
}

export interface NodesMemory {
  readonly lag?: { readonly kind: NodeKindName; readonly seen: Seen }
  readonly suspended?: NodesPass
}

export interface World extends NodesWorld {
  readonly config: NodesConfig
  readonly memory: NodesMemory
  readonly budget: NodeBudget
  readonly apps?: readonly App[] | undefined
  readonly service?: Service | undefined
}
