import { type KubeObject, kindsOf } from '../resource.ts'
import type { CoreCondition, Quantities } from './common.ts'

export interface Taint {
  readonly key: string
  readonly value?: string
  readonly effect: string
  readonly timeAdded?: string
}

export interface NodeStatus {
  readonly conditions?: readonly CoreCondition[]
  readonly addresses?: ReadonlyArray<{ readonly type: string; readonly address: string }>
  readonly capacity?: Quantities
  readonly allocatable?: Quantities
  readonly nodeInfo?: Readonly<Record<string, string>> & { readonly bootID?: string; readonly kubeletVersion?: string }
}

export interface Node extends KubeObject {
  spec?: {
    readonly unschedulable?: boolean
    readonly providerID?: string
    readonly podCIDR?: string
    readonly podCIDRs?: readonly string[]
    readonly taints?: readonly Taint[]
  }
  status?: NodeStatus
}

export const NODES = kindsOf('')<Node>('Node', 'nodes', false)
