/** Chooses the nodes for `kobe node retire`, and reads and writes the annotation that identifies a retired node. */

import type { Node } from '../../../api/builtin/node.ts'
import { isControlNode, zoneOf } from '../../../api/node-facts.ts'
import { Annotation, Label } from '../../../api/v1alpha1/labels.ts'
import type { NodeSelector } from '../../../api/v1alpha1/managed-cluster.ts'
import { labelsMatch } from '../../../base/label-selector.ts'
import type { RunRecord } from '../record/record.ts'

type Trace = 'cordon' | 'load-balancers' | 'command'

const tracesOf = ({ metadata }: Node): readonly string[] => metadata.annotations?.[Annotation.retired]?.split(',') ?? []

export const hasRetiredMark = ({ metadata }: Node): boolean => metadata.annotations?.[Annotation.retired] !== undefined

/** Returns true if an earlier run has retired the node. A node that somebody has uncordoned since does not count as retired. */
export const isRetired = (node: Node): boolean => node.spec?.unschedulable === true && hasRetiredMark(node)

/**
 * Returns true if an earlier run has retired the node with a command. No command runs for such a node again, because
 * the first may have deleted its machine already.
 */
export const hasHadCommand = (node: Node): boolean => isRetired(node) && tracesOf(node).includes('command')

function isSelected({ names, zones, matchLabels }: NodeSelector, node: Node): boolean {
  const { name, labels } = node.metadata
  const isInZone = zones?.includes(zoneOf(node) ?? '') !== false
  return names?.includes(name) !== false && isInZone && labelsMatch(matchLabels, labels)
}

export const isInSelection = ({ selector = {}, groups = ['workers'] }: RunRecord['selection'], node: Node): boolean =>
  groups.includes(isControlNode(node) ? 'control' : 'workers') && isSelected(selector, node)

export const matchesSelector = (selector: NodeSelector, node: Node): boolean =>
  !isControlNode(node) && isSelected(selector, node)

export const nodesToRetire = (selector: NodeSelector, nodes: readonly Node[]): string[] =>
  nodes.flatMap((node) => (matchesSelector(selector, node) && !hasHadCommand(node) ? node.metadata.name : []))

/** A merge patch for a Node, which retires it or returns it to service. */
export interface RetirementChange {
  readonly labels: Readonly<Record<string, string | null>>
  readonly annotations: Readonly<Record<string, string | null>>
  readonly spec?: { readonly unschedulable: true | null }
}

/**
 * Returns the patch that leaves a node retired: cordoned and excluded from load balancers. The `retired` annotation
 * lists what Kobe itself did, so that it can be undone. The annotations with which Kobe normally records a cordon or an
 * exclusion as its own are not kept, so later operations treat both as somebody else's and leave them in place.
 */
export function markAsRetired(node: Node, hasCommand: boolean): RetirementChange {
  const { labels = {}, annotations = {} } = node.metadata
  const isOurs: Record<Trace, boolean> = {
    cordon: !node.spec?.unschedulable || Annotation.maintenanceCordon in annotations,
    'load-balancers': !(Label.excludeFromLoadBalancers in labels) || Annotation.excludedAt in annotations,
    command: hasCommand,
  }
  const earlier = tracesOf(node)
  const traces = Object.entries(isOurs).flatMap(([trace, is]) => (is || earlier.includes(trace) ? trace : []))
  return {
    labels: { [Label.excludeFromLoadBalancers]: labels[Label.excludeFromLoadBalancers] ?? 'true' },
    annotations: { [Annotation.retired]: traces.join(), [Annotation.excludedAt]: null },
    spec: { unschedulable: true },
  }
}

/**
 * Returns the patch that puts a retired node back in service, or undefined if the node lacks the `retired` annotation.
 * A cordon or an exclusion from load balancers that somebody else had set before the retirement is kept.
 */
export function giveBackRetired(node: Node): RetirementChange | undefined {
  if (!hasRetiredMark(node)) return undefined
  const traces = tracesOf(node)
  return {
    labels: traces.includes('load-balancers') ? { [Label.excludeFromLoadBalancers]: null } : {},
    annotations: { [Annotation.retired]: null },
    ...(traces.includes('cordon') && { spec: { unschedulable: null } }),
  }
}
