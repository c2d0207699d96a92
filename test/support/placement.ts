/** Small objects for tests of placement. */

import type { Quantities } from '../../src/api/builtin/common.ts'
import type { Taint } from '../../src/api/builtin/node.ts'
import type { TrimmedPod, TrimmedPodSpec } from '../../src/api/builtin/pod.ts'
import type { PersistentVolume } from '../../src/api/builtin/storage.ts'
import type { PlacementNode, SchedulingFacts } from '../../src/core/placement/model.ts'

export const schedulingFacts = (facts: Partial<SchedulingFacts> = {}): SchedulingFacts => ({
  nodes: [],
  pods: [],
  budgets: [],
  daemonSets: [],
  volumes: [],
  unreadable: [],
  ...facts,
})

export interface NodeInput {
  readonly labels?: Readonly<Record<string, string>>
  readonly taints?: readonly Taint[]
  /** Default: 4 CPUs and 16 GiB. */
  readonly allocatable?: Quantities
  readonly unschedulable?: boolean
  readonly ready?: boolean
}

export function placementNode(name: string, input: NodeInput = {}): PlacementNode {
  const { labels, taints = [], allocatable, unschedulable = false, ready = true } = input
  return {
    metadata: { name, uid: `uid-${name}`, labels: { 'kubernetes.io/hostname': name, ...labels } },
    spec: { taints, unschedulable },
    status: {
      allocatable: { cpu: '4', memory: '16Gi', pods: '110', ...allocatable },
      conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }],
    },
  }
}

export interface PodInput extends TrimmedPodSpec {
  readonly cpu?: string
  /** Name and UID of its controller, and its label `app`. Default: the pod's name. */
  readonly owner?: string
  readonly ownerKind?: string
  readonly namespace?: string
  readonly labels?: Readonly<Record<string, string>>
  readonly annotations?: Readonly<Record<string, string>>
  readonly claim?: string
}

/** Builds a pod that is Running and Ready on `node`, or unschedulable if no node is given. */
export function placementPod(name: string, node: string | undefined, input: PodInput = {}): TrimmedPod {
  const { cpu = '100m', owner = name, ownerKind = 'ReplicaSet', namespace = 'default', ...rest } = input
  const { labels, annotations = {}, claim, ...spec } = rest
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: ownerKind, name: owner, uid: owner, controller: true }]
  const unschedulable = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'no room' }
  return {
    metadata: { name, namespace, uid: `uid-${name}`, labels: { app: owner, ...labels }, annotations, ownerReferences },
    spec: {
      containers: [{ resources: { requests: { cpu } } }],
      ...(node === undefined ? {} : { nodeName: node }),
      ...(claim === undefined ? {} : { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: claim } }] }),
      ...spec,
    },
    status:
      node === undefined
        ? { phase: 'Pending', conditions: [unschedulable] }
        : { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
  }
}

export const requiring = (key: string, ...values: string[]) => ({
  nodeSelectorTerms: [{ matchExpressions: [{ key, operator: 'In', values }] }],
})

/** Builds a volume that is bound to `claim` in the namespace `default`. */
export const boundVolume = (name: string, claim: string, spec: PersistentVolume['spec']): PersistentVolume => ({
  metadata: { name, uid: `uid-${name}` },
  spec: { claimRef: { namespace: 'default', name: claim, uid: `uid-${claim}` }, ...spec },
  status: { phase: 'Bound' },
})

export const localVolume = (name: string, node: string, claim: string): PersistentVolume =>
  boundVolume(name, claim, { local: {}, nodeAffinity: { required: requiring('kubernetes.io/hostname', node) } })
