import { kindsOf } from '../resource.ts'
import type * as k8s from './generated/types.ts'

export type Taint = k8s.Taint
export type NodeStatus = k8s.NodeStatus
export type Node = k8s.Node

export const NODES = kindsOf('')<Node>('Node', 'nodes', false)
