/**
 * The labels and taints that a replacement takes over from its predecessor: those that people put on a node to steer pods. What
 * describes the old machine, or belongs to a controller that labels the new one by itself, stays behind.
 */

import type { Taint } from '../../../api/builtin/node.ts'
import type { Replacement } from '../../../api/v1alpha1/replacement-status.ts'
import { GROUP } from '../../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { someOf } from '../../../base/some-of.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import { type NodeAction, nodeFence } from './action.ts'

type Inheritance = Pick<Replacement, 'labels' | 'taints'>

/** Kubernetes sets these domains aside for administrators. */
const ADMINISTERED = /(^|\.)node-(role|restriction)\.kubernetes\.io\//
/** Domains, with their subdomains, whose keys a kubelet, a cloud or a controller sets. */
const MANAGED =
  /(^|\.)(kubernetes\.io|(x-)?k8s\.io|k3s\.io|cattle\.io|amazonaws\.com|k8s\.aws|azure\.com|google\.com|gke\.io|karpenter\.sh|cilium\.io|weave\.works)\//
/** Labels that storage and device drivers derive from the machine. */
const DISCOVERED = /(^|\.)((topology|csi)\.[^/]*|nvidia\.com)\//
/** Taints that tell the state of a node rather than its purpose. */
const TRANSIENT = /^node\.(cloudprovider\.)?kubernetes\.io\/|OfClusterAutoscaler$|ByClusterAutoscaler$/

const isOurs = (key: string): boolean => key.startsWith(`${GROUP}/`)
const isPortable = (key: string): boolean => !isOurs(key) && (ADMINISTERED.test(key) || !MANAGED.test(key))

function inheritsLabel({ name, type, machine }: ClusterNode, key: string, value: string): boolean {
  // Storage drivers tie volumes to a node this way.
  if (value === name || value === machine?.name || value === machine?.id) return false
  // A control node gets its roles when it has joined the control plane.
  if (type !== 'worker' && key.startsWith('node-role.')) return false
  return isPortable(key) && !DISCOVERED.test(key)
}

/** The taints that a successor may have too. */
export const lastingTaints = (node: NodeFacts | undefined): Taint[] =>
  (node?.taints ?? [])
    .filter(({ key }) => !TRANSIENT.test(key) && !isOurs(key))
    .map(({ key, value, effect }) => omitUndefined<Taint>({ key, value, effect }))

/** What the ledger records of a predecessor. */
export function inheritanceOf(member: ClusterNode): Inheritance {
  if (member.node === undefined) return {}
  const labels = Object.entries(member.node.labels ?? {}).filter(([key, value]) => inheritsLabel(member, key, value))
  return { ...(labels.length > 0 && { labels: Object.fromEntries(labels) }), taints: lastingTaints(member.node) }
}

/** Values may depend on the image, so they are not compared. */
export const sameTaint = (a: Taint, b: Taint): boolean => a.key === b.key && a.effect === b.effect

/** Undefined if the node lacks nothing. What it registered with is never overwritten. */
export function carryOver(node: NodeFacts, { labels = {}, taints = [] }: Inheritance = {}): NodeAction | undefined {
  const own = node.taints ?? []
  const newLabels = Object.entries(labels).filter(([key]) => node.labels?.[key] === undefined)
  const newTaints = taints.filter((taint) => isPortable(taint.key) && !own.some((other) => sameTaint(other, taint)))
  if (newLabels.length + newTaints.length === 0) return undefined
  return {
    kind: 'CarryOver',
    ...nodeFence(node),
    labels: Object.fromEntries(newLabels),
    taints: [...own, ...newTaints],
  }
}

/** For the plan: what becomes of the labels and taints of these nodes. Kobe cannot tell which machine of a scaling group succeeds which. */
export function describeInheritance(members: readonly ClusterNode[], inScalingGroups: boolean): string | undefined {
  const items = members
    .map(inheritanceOf)
    .flatMap(({ labels = {}, taints = [] }) => [
      ...Object.entries(labels).map(([key, value]) => `label ${key}=${value}`),
      ...taints
        .filter(({ key }) => isPortable(key) && !ADMINISTERED.test(key))
        .map(({ key, effect }) => `taint ${key}:${effect}`),
    ])
  if (items.length === 0) return undefined
  const listed = someOf([...new Set(items)])
  return inScalingGroups
    ? `replacements lose ${listed}, unless the launch settings of their scaling group set them`
    : `replacements take over from their predecessors: ${listed}`
}
