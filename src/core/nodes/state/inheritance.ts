/**
 * Decides which labels and taints a replacement node takes over from the old one: those that people set to steer pods.
 * Those that describe the old machine, or that a controller sets on the new one by itself, are not copied.
 */

import type { Taint } from '../../../api/builtin/node.ts'
import type { Replacement } from '../../../api/v1alpha1/replacement-status.ts'
import { GROUP } from '../../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { someOf } from '../../../base/some-of.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import { type NodeAction, nodeFence } from './action.ts'

type Inheritance = Pick<Replacement, 'labels' | 'taints'>

/** Matches the domains that Kubernetes reserves for administrators. Their keys are copied although they are under `kubernetes.io`. */
const ADMINISTERED = /(^|\.)node-(role|restriction)\.kubernetes\.io\//
/** Matches the domains, with their subdomains, whose keys a kubelet, a cloud or a controller sets. */
const MANAGED =
  /(^|\.)(kubernetes\.io|(x-)?k8s\.io|k3s\.io|cattle\.io|amazonaws\.com|k8s\.aws|azure\.com|google\.com|gke\.io|karpenter\.sh|cilium\.io|weave\.works)\//
/** Matches the labels that storage and device drivers derive from the machine. */
const DISCOVERED = /(^|\.)((topology|csi)\.[^/]*|nvidia\.com)\//
/** Matches the taints that report a node's current state rather than its purpose. */
const TRANSIENT = /^node\.(cloudprovider\.)?kubernetes\.io\/|OfClusterAutoscaler$|ByClusterAutoscaler$/

const isOurs = (key: string): boolean => key.startsWith(`${GROUP}/`)
const isPortable = (key: string): boolean => !isOurs(key) && (ADMINISTERED.test(key) || !MANAGED.test(key))

function inheritsLabel({ name, type, machine }: ClusterNode, key: string, value: string): boolean {
  // A label whose value identifies the old node is not copied. Storage drivers use such labels to tie volumes to a node.
  if (value === name || value === machine?.name || value === machine?.id) return false
  // Role labels are not copied to control nodes, which get them when they have joined the control plane.
  if (type !== 'worker' && key.startsWith('node-role.')) return false
  return isPortable(key) && !DISCOVERED.test(key)
}

/** Returns the node's taints that its replacement may have too, which excludes Kobe's own and those that report a state. */
export const lastingTaints = (node: NodeFacts | undefined): Taint[] =>
  (node?.taints ?? [])
    .filter(({ key }) => !TRANSIENT.test(key) && !isOurs(key))
    .map(({ key, value, effect }) => omitUndefined<Taint>({ key, value, effect }))

/** Returns the labels and taints of an old node that are stored in the cluster's status for its replacement. */
export function inheritanceOf(member: ClusterNode): Inheritance {
  if (member.node === undefined) return {}
  const labels = Object.entries(member.node.labels ?? {}).filter(([key, value]) => inheritsLabel(member, key, value))
  return { ...(labels.length > 0 && { labels: Object.fromEntries(labels) }), taints: lastingTaints(member.node) }
}

/** Returns true if two taints have the same key and effect. Their values may depend on the node's image, so they are not compared. */
const sameTaint = (a: Taint, b: Taint): boolean => a.key === b.key && a.effect === b.effect

/**
 * Returns the action that adds the inherited labels and taints that a new node lacks, or undefined if it lacks none.
 * Those that the node registered with are never overwritten.
 */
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

/**
 * Describes, for a plan, what becomes of these nodes' labels and taints. In a scaling group they are lost, because Kobe
 * cannot tell which new machine replaces which old one.
 */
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
