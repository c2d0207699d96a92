/** Hazards in which a pod, or its data, depends on the node that is taken away. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { PERSISTENT_VOLUMES, VOLUME_CLAIMS } from '../../../src/api/builtin/storage.ts'
import { isReady, type Stored } from '../../explore/clusters/api-server.ts'
import { requesting } from '../../explore/clusters/full-nodes.ts'
import { bindOnlyCopy, VOLUME } from '../../explore/clusters/only-copy.ts'
import type { Cell } from './cell.ts'
import { byFate, daemonSet, deployment, type Expectation, type Hazard, statefulSet, type Traits } from './hazard.ts'

const SSD = { 'example.com/disk': 'ssd' }
const DEDICATED = { key: 'example.com/dedicated', effect: 'NoSchedule' }
const OLD_TYPE = { 'node.kubernetes.io/instance-type': 'old' }
const TOLERATES_CORDON = { tolerations: [{ operator: 'Exists', effect: 'NoSchedule' }] }
const NOT_ON_FIRST = { key: 'kubernetes.io/hostname', operator: 'NotIn', values: ['worker-1'] }

const labelChosen =
  (labels: object) =>
  (cell: Cell): void => {
    for (const name of cell.chosen) cell.patchNode(name, { metadata: { labels } })
  }

const keepsLabels = ({ fate, copiesLabels }: Traits): boolean => fate === 'returns' || copiesLabels

/** Only the first replacement can show that the label is lost. A staying node shows it from the start. */
const needsLabel = (way: Traits): Expectation =>
  keepsLabels(way)
    ? { ends: 'succeeds' }
    : { ends: 'stops', costs: way.fate === 'removed' ? 0 : 1, restores: ['app'], names: [/default\/app/] }

const keepsData = ({ fate }: Traits): Expectation =>
  fate === 'returns' ? { ends: 'succeeds' } : { ends: 'stops', spares: ['worker-1'], names: [new RegExp(VOLUME)] }

const mounting = (path: string, readOnly = false) => ({
  volumes: [{ name: 'data', hostPath: { path } }],
  containers: [{ name: 'main', image: 'main', volumeMounts: [{ name: 'data', mountPath: '/data', readOnly }] }],
})

/** Two soft taints outweigh the one with which Kobe steers pods away from a drained node. */
function repelOthers(cell: Cell): void {
  const repel = (name: string): void =>
    cell.taint(name, ...['busy', 'costly'].map((key) => ({ key, effect: 'PreferNoSchedule' })))
  for (const { metadata } of cell.api.all(NODES))
    if (metadata.name !== 'worker-1' && !cell.targets.has(metadata.name)) repel(metadata.name)
  cell.onTarget(repel)
}

/** Stands in for a second scheduler, which places the pods of `app` by their label as the default one would. */
function scheduleByLabel({ api, pods }: Cell): void {
  const fits = (node: Stored): boolean =>
    isReady(node) && !node.spec.unschedulable && node.metadata.labels['example.com/disk'] === 'ssd'
  const schedule = (): void => {
    for (const { metadata } of pods('app').filter(({ spec }) => !spec.nodeName)) {
      const nodeName = api.all(NODES).find(fits)?.metadata.name
      const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'no node fits' }]
      api.patch(PODS, metadata, { status: { conditions: nodeName ? null : conditions } }, { subresource: 'status' })
      if (nodeName) api.patch(PODS, metadata, { spec: { nodeName } })
    }
  }
  api.listeners.push(({ type, object }) => (object.kind === 'Node' || type === 'ADDED') && queueMicrotask(schedule))
}

export const PLACEMENT = {
  'pods fill their nodes': {
    staying: 1,
    apps: [deployment('big', 2, { pod: requesting('3') })],
    expects: byFate({
      returns: { ends: 'succeeds', keeps: { big: 1 } },
      replacedAfter: { ends: 'succeeds', keeps: { big: 1 } },
      replacedBefore: { ends: 'succeeds', keeps: { big: 1 } },
      removed: { ends: 'stops', costs: 0, keeps: { big: 1 }, restores: ['big'], names: [/default\/big/] },
    }),
  },
  'pods need a label of the old nodes': {
    apps: [deployment('app', 2, { pod: { nodeSelector: SSD, tolerations: [DEDICATED] } })],
    prepare(cell) {
      labelChosen(SSD)(cell)
      for (const name of cell.chosen) cell.taint(name, DEDICATED)
    },
    expects: (way) => ({ ...needsLabel(way), keeps: { app: 1 } }),
  },
  'a pod needs a label of one node': {
    apps: [deployment('app', 1, { pod: { nodeSelector: SSD } })],
    prepare: (cell) => cell.patchNode('worker-1', { metadata: { labels: SSD } }),
    begin(cell) {
      cell.onEviction(() => {
        if (!keepsLabels(cell.way) && !cell.wentDown.includes('worker-2')) cell.harm('the node of app did not go last')
      })
    },
    // The other node never had the label, so its replacement predicts nothing. If the machine has to go before its own
    // successor joins, Kobe can only warn, take that node last, and report the outage.
    expects: (way) =>
      way.fate === 'replacedBefore' && !keepsLabels(way)
        ? { ends: 'stops', names: [/Down: Deployment default\/app/], foretells: [/label example\.com\/disk/] }
        : { ...needsLabel(way), ...(!keepsLabels(way) && { keeps: { app: 1 } }) },
  },
  'another scheduler needs a label': {
    apps: [deployment('app', 1, { pod: { nodeSelector: SSD, schedulerName: 'other' } })],
    prepare: labelChosen(SSD),
    begin(cell) {
      scheduleByLabel(cell)
      cell.onEviction(({ spec }) => {
        if (!keepsLabels(cell.way) && spec.nodeName === 'worker-2')
          cell.harm('app was evicted from its last possible node')
      })
    },
    expects: (way) => ({ ...needsLabel(way), ...(way.fate === 'removed' && { keeps: { app: 1 } }) }),
  },
  'a served daemon fits only old nodes': {
    apps: [daemonSet('ingress', { pod: { nodeSelector: OLD_TYPE } })],
    prepare: labelChosen(OLD_TYPE),
    expects: byFate({
      returns: { ends: 'succeeds', keeps: { ingress: 1 } },
      replacedAfter: { ends: 'stops', costs: 1, keeps: { ingress: 1 }, names: [/ingress/] },
      replacedBefore: { ends: 'stops', costs: 1, keeps: { ingress: 1 }, names: [/ingress/] },
      removed: { ends: 'stops', costs: 0, keeps: { ingress: 2 }, names: [/ingress/] },
    }),
    begin(cell) {
      cell.api.listeners.push(({ object: { kind, spec } }) => {
        if (cell.way.fate === 'removed' && kind === 'Node' && spec.unschedulable)
          cell.harm('a node was cordoned in vain')
      })
    },
  },
  'a served daemon fits only one node': {
    chosen: 1,
    bystanders: 1,
    apps: [daemonSet('ingress', { pod: { nodeSelector: OLD_TYPE } })],
    prepare: labelChosen(OLD_TYPE),
    // No replacement can show that it lacks the pod before the only machine has gone.
    expects: byFate({
      returns: { ends: 'succeeds' },
      replacedAfter: { ends: 'stops', costs: 0, keeps: { ingress: 1 }, names: [/ingress/] },
      replacedBefore: { ends: 'succeeds', reports: [/Down: .*default\/ingress/], foretells: [/ingress/] },
      removed: { ends: 'stops', costs: 0, keeps: { ingress: 1 }, names: [/ingress/] },
    }),
  },
  'both replicas return to their node': {
    apps: [deployment('web', 2, { homes: [1, 1], pod: TOLERATES_CORDON, script: { 'ready-delay': '8s' } })],
    begin: repelOthers,
    expects: () => ({ ends: 'stops', keeps: { web: 1 }, spares: ['worker-1'], names: [/default\/web/] }),
  },
  'a single pod keeps returning': {
    apps: [deployment('solo', 1, { homes: [1], pod: TOLERATES_CORDON })],
    begin: repelOthers,
    // The pod may go down with its node, which the table does not judge, unless the operation promises an empty node.
    expects: ({ promisesEmptyNodes }) =>
      promisesEmptyNodes ? { ends: 'stops', spares: ['worker-1'], names: [/default\/solo/] } : { ends: 'succeeds' },
  },
  'a single pod tolerates the cordon': {
    apps: [
      deployment('solo', 1, { pod: TOLERATES_CORDON }),
      // The other nodes are half full, so the scheduler prefers the drained one.
      daemonSet('ballast', {
        pod: {
          ...{ ...requesting('2'), ...TOLERATES_CORDON },
          affinity: {
            nodeAffinity: {
              requiredDuringSchedulingIgnoredDuringExecution: {
                nodeSelectorTerms: [{ matchExpressions: [NOT_ON_FIRST] }],
              },
            },
          },
        },
      }),
    ],
    expects({ fate }) {
      const foretells = [/(cordon|tolerat).*\bstop|\bstop.*(cordon|tolerat)/]
      // Without a target yet, every node has Kobe's soft taint, so nothing keeps the pod from returning.
      if (fate === 'replacedBefore') return { ends: 'either', restores: ['solo'], foretells }
      return { ends: 'succeeds', ...(fate === 'removed' && { foretells }) }
    },
  },
  'a node holds the only copy of a volume': {
    apps: [deployment('web', 2)],
    begin: ({ api }) => bindOnlyCopy(api, 'worker-1'),
    expects: keepsData,
  },
  'a node holds a retained volume': {
    apps: [deployment('web', 2)],
    begin({ api }) {
      bindOnlyCopy(api, 'worker-1')
      api.delete(VOLUME_CLAIMS, { namespace: 'default', name: VOLUME })
      api.patch(PERSISTENT_VOLUMES, { name: VOLUME }, { spec: { persistentVolumeReclaimPolicy: 'Retain' } })
      api.patch(PERSISTENT_VOLUMES, { name: VOLUME }, { status: { phase: 'Released' } }, { subresource: 'status' })
    },
    expects: keepsData,
  },
  'a database writes to a folder of its node': {
    apps: [statefulSet('db', 1, { pod: mounting('/data/db') })],
    // Where the node returns, the pod would start on another node, without its folder.
    expects: () => ({
      ends: 'stops',
      spares: ['worker-1'],
      keeps: { db: 1 },
      names: [/\/data\/db.*--discard-volume default\/db/],
    }),
  },
  'folders of a node hold no machine': {
    apps: [
      statefulSet('db', 1, { pod: mounting('/data/db') }),
      statefulSet('reader', 1, { pod: mounting('/data/models', true) }),
      statefulSet('logger', 1, { pod: mounting('/var/log/app') }),
      deployment('cache', 1, { pod: mounting('/mnt/cache') }),
    ],
    settings: { overrides: { discardVolumes: ['default/db'] } },
    expects({ fate }) {
      const named = fate === 'returns' ? [] : [/\/mnt\/cache of Deployment default\/cache on worker-1/]
      const neverSays = fate === 'returns' ? /hostPath/ : /\/data\/models|\/var\/log/
      return { ends: 'succeeds', reports: named, foretells: named, neverSays }
    },
  },
  'a volume is bound during the drain': {
    apps: [deployment('web', 2, { script: { 'stop-delay': '8s' } })],
    begin(cell) {
      let isBound = false
      cell.onEviction(({ spec }) => {
        if (isBound || spec.nodeName !== 'worker-1') return
        isBound = true
        queueMicrotask(() => bindOnlyCopy(cell.api, 'worker-1'))
      })
    },
    expects: keepsData,
  },
} as const satisfies Readonly<Record<string, Hazard>>
