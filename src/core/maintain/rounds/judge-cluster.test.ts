import { expect, test } from 'vitest'
import { worker } from '../../../../test/support/fixtures/run-records.ts'
import type { Node } from '../../../api/builtin/node.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { fnv1a32 } from '../../../base/fnv.ts'
import { controllerKey } from '../../drain/pod.ts'
import { type ClusterObserved, judgeCluster } from './judge-cluster.ts'
import type { RoundMark } from './round-mark.ts'

const NOW = Date.parse('2027-01-10T12:00:00Z')
const ago = (minutes: number): string => formatTimestamp(NOW - minutes * 60_000)

/** A node whose turn ended five hours ago. `since` is the age of its Ready condition, in minutes. */
function changed(name: string, { ready = 'True', since = 301, boot = 'new', taint = '', turn = {} } = {}): Node {
  const last = { time: ago(300), seconds: 1, run: 'r', user: 'ada', change: 'os', outcome: 'Succeeded', ...turn }
  const node = worker(name, boot, {
    annotations: {
      [Annotation.receipts]: JSON.stringify([{ digest: 'd', round: 1, ...last }]),
      [Annotation.lastMaintenance]: JSON.stringify({ ...last, command: { finalBootId: 'new' } }),
    },
    spec: { taints: taint ? [{ key: taint, effect: 'NoSchedule' }] : [] },
  })
  const conditions = [{ type: 'Ready', status: ready, lastTransitionTime: ago(since) }]
  return { ...node, metadata: { ...node.metadata, uid: name }, status: { ...node.status, conditions } } as Node
}

const down = (name: string, since: number, more = {}): Node => changed(name, { ready: 'Unknown', since, ...more })
const sound = (count: number): Node[] => Array.from({ length: count }, (_, at) => changed(`n${at}`))
const beside = (...nodes: Node[]) => ({ nodes: [...sound(2), ...nodes] })

const unready = (nodeName: string) =>
  ({
    metadata: {
      ...{ name: `web-${nodeName}`, namespace: 'shop', creationTimestamp: ago(200) },
      ownerReferences: [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: 'web', controller: true }],
    },
    spec: { nodeName, containers: [] },
    status: { phase: 'Running' },
  }) as unknown as TrimmedPod

const MARK: RoundMark = {
  ...{ number: 1, edition: 0, digest: 'd', selection: '{}', startedAt: ago(400), isFinished: true },
  ...{ provenAt: ago(299), bakesFrom: ago(299), changed: 3, steady: [fnv1a32(controllerKey(unready('a')))] },
}

const stored = (minutes: number, kind = 'Nodes') => ({
  kind,
  since: ago(minutes),
  message: 'it was down',
  nodes: kind === 'Nodes' ? [{ name: 'a', uid: 'a', downSince: ago(minutes) }] : [],
  workloads: [],
  changed: 3,
})

const REJECTION = {
  id: '1',
  digest: 'former',
  time: ago(5),
  cause: '',
  nodes: [{ name: 'a', uid: 'a' }],
  workloads: [],
}
const APPROVED = [{ ...REJECTION, released: { user: 'ada', time: ago(1) } }]

function verdictOf({ mark: more, ...changes }: Omit<Partial<ClusterObserved>, 'mark'> & { mark?: object }): string {
  const { mark, rejection, trouble, remarks } = judgeCluster({
    ...{ change: 'os', mark: { ...MARK, ...more }, ...beside(changed('a')), pods: [], check: null, rejections: [] },
    ...{ record: undefined, isWorking: false, requireProof: true, laterWaves: 'Waiting' },
    ...{ nodeTimeoutMs: 30 * 60_000, watchedSince: NOW, now: NOW, ...changes },
  })
  if (rejection) return 'rejects'
  if (trouble) return trouble.hasLasted ? 'stops' : 'holds'
  if (mark.bakesFrom === undefined) return mark.repeats ? `repeats ${mark.repeats}` : 'is void'
  if (mark.bakesFrom !== MARK.bakesFrom) return 'bakes anew'
  return remarks.length > 0 ? 'passes with a remark' : 'passes'
}

const NOT_BEGUN = { turn: { outcome: 'Failed' } }
const FAILED = { turn: { outcome: 'Failed', begunAt: ago(305) } }

test.each<[string, string, Parameters<typeof verdictOf>[0]]>([
  ['sound nodes', 'passes', {}],
  ['a node that has just gone down', 'holds', beside(down('a', 1))],
  ['a node that is down for minutes', 'stops', beside(down('a', 10))],
  ['a node that is down for nodeTimeout', 'rejects', beside(down('a', 30))],
  ['such a node in the last wave', 'stops', { ...beside(down('a', 30)), laterWaves: 'None' }],
  ['such a node after a later wave has begun', 'rejects', { ...beside(down('a', 30)), laterWaves: 'Begun' }],
  ['a node that has died in its turn', 'rejects', beside(down('a', 304, FAILED))],
  ['a node that was down before its turn', 'passes with a remark', beside(down('a', 350, NOT_BEGUN))],
  ['a dead node whose clock is behind', 'rejects', beside(down('a', 350, FAILED))],
  ['a command that has only failed', 'passes', beside(changed('a', FAILED))],
  ['a suspect node', 'rejects', beside(changed('a', { turn: { outcome: 'Suspect' } }))],
  [
    'a dead node of another command',
    'passes with a remark',
    beside(down('a', 99, { turn: { digest: 'x', time: ago(500) } })),
  ],
  [
    'a node that an autoscaler removes',
    'passes with a remark',
    beside(down('a', 99, { taint: 'karpenter.sh/disrupted' })),
  ],
  ['one dead node of a hundred', 'passes with a remark', { nodes: [...sound(99), down('a', 99)] }],
  ['one dead node of 99', 'rejects', { nodes: [...sound(98), down('a', 99)] }],
  ['a node that has stopped unwatched, without a proof', 'stops', { ...beside(down('a', 99)), requireProof: false }],
  [
    'a node that was repaired late',
    'rejects',
    { ...beside(changed('a', { since: 5 })), mark: { trouble: stored(60) } },
  ],
  [
    'a node that came back soon',
    'bakes anew',
    { ...beside(changed('a', { since: 50 })), mark: { trouble: stored(60) } },
  ],
  ['a troubled node that is deleted', 'rejects', { ...beside(), mark: { trouble: stored(10) } }],
  ['a node that goes just after it went down', 'passes with a remark', { ...beside(), mark: { trouble: stored(1) } }],
  ['a node that has flapped unwatched', 'bakes anew', beside(changed('a', { since: 9 }))],
  ['the third flap', 'rejects', { ...beside(changed('a', { since: 9 })), mark: { restarts: 2 } }],
  ['a flap after a later wave has begun', 'passes', { ...beside(changed('a', { since: 9 })), laterWaves: 'Begun' }],
  ['a node that has rebooted', 'repeats a', beside(changed('a', { boot: 'other' }))],
  [
    'a reboot without a proof',
    'passes with a remark',
    { ...beside(changed('a', { boot: 'other' })), requireProof: false },
  ],
  ['half of the nodes gone', 'passes with a remark', { ...beside(), mark: { changed: 4 } }],
  ['more than half of the nodes gone', 'is void', { nodes: sound(1) }],
  ['all nodes gone, without a proof', 'passes with a remark', { nodes: [], requireProof: false }],
  ['a workload that fails on a changed node', 'holds', { pods: [unready('a')] }],
  ['a workload that also fails elsewhere', 'passes', { pods: [unready('a'), unready('unchanged')] }],
  ['a workload that failed before', 'passes', { pods: [unready('a')], mark: { steady: [] } }],
  ['a check that keeps failing', 'stops', { check: { message: 'it fails', hasLasted: true } }],
  ['a check that has recovered', 'bakes anew', { mark: { trouble: stored(10, 'Check') } }],
  ['a failed check that is not run again', 'stops', { mark: { trouble: stored(10, 'Check') }, check: undefined }],
  ['a failed check and a deleted node', 'rejects', { ...beside(), mark: { trouble: stored(10, 'Check') } }],
  ['the victim of an earlier command', 'stops', { ...beside(down('a', 350, NOT_BEGUN)), rejections: [REJECTION] }],
  ['a dead node that an approval has set aside', 'passes', { ...beside(down('a', 99)), rejections: APPROVED }],
  ['another dead node after that approval', 'rejects', { ...beside(down('b', 99)), rejections: APPROVED }],
])('a cluster with %s %s', (_name, verdict, changes) => expect(verdictOf(changes)).toBe(verdict))
