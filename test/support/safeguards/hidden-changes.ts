/** Hazards in which a bad change shows in no pod behind a Service: only in devices, queue consumers or DaemonSets. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { appOf, type Cell } from './cell.ts'
import { COST_OF_BAD_CHANGE, daemonSet, deployment, type Expectation, type Hazard, type Traits } from './hazard.ts'

const GPU = 'nvidia.com/gpu'
const WEB = deployment('web', 3)
const MODEL = deployment('model', 2, {
  pod: {
    containers: [{ name: 'main', image: 'model', resources: { requests: { [GPU]: '1' }, limits: { [GPU]: '1' } } }],
  },
})

function offer({ api, node }: Cell, name: string, count: number): void {
  if (node(name))
    api.patch(NODES, { name }, { status: { allocatable: { [GPU]: `${count}` } } }, { subresource: 'status' })
}

/** Every node has four GPUs. A target loses them with its change, or soon after it has taken a pod if it only stays. */
function losesGpus(apps: Hazard['apps'], forMs?: number): Omit<Hazard, 'expects'> {
  return {
    chosen: 3,
    apps,
    prepare(cell) {
      for (const { metadata } of cell.api.all(NODES)) offer(cell, metadata.name, 4)
    },
    begin(cell) {
      const struck = new Set<string>()
      const strike = (node: string): void => {
        if (struck.has(node)) return
        struck.add(node)
        offer(cell, node, 0)
        if (forMs !== undefined) cell.clock.setTimer(forMs, () => offer(cell, node, 4))
      }
      if (cell.way.fate !== 'removed') cell.onTarget(strike)
      else cell.onPodOnTarget(({ spec }) => cell.clock.setTimer(10_000, () => strike(spec.nodeName)))
    },
  }
}

const costsOnce = ({ fate }: Traits, ...names: RegExp[]): Expectation => ({
  ...{ ends: 'stops', costs: COST_OF_BAD_CHANGE[fate], countsEmptyWorkers: true },
  names,
})

/** The agent is Ready at first on each changed or new node, and then crashes again and again. */
function crashesAgent(cell: Cell): void {
  const crash = (pod: unknown): void => cell.script(pod, { 'crash-after': '15s' })
  cell.onPodOnTarget((pod) => appOf(pod) === 'agent' && crash(pod))
  cell.onTarget((name) => {
    if (cell.taken.includes(name)) for (const pod of cell.pods('agent')) if (pod.spec.nodeName === name) crash(pod)
  })
}

export const HIDDEN_CHANGES = {
  'GPUs in use vanish': {
    ...losesGpus([WEB, MODEL]),
    expects: (way) => ({ ...costsOnce(way, /nvidia\.com\/gpu/), keeps: { web: 2, model: 1 } }),
  },
  'idle GPUs vanish': {
    ...losesGpus([WEB]),
    expects: (way) => ({ ...costsOnce(way, /0 nvidia\.com\/gpu instead of 4/), keeps: { web: 2 } }),
  },
  'GPUs vanish as intended': {
    ...losesGpus([WEB]),
    settings: { overrides: { allowLostResources: [GPU] } },
    expects: () => ({ ends: 'succeeds', keeps: { web: 2 } }),
  },
  'GPUs return after a minute': {
    ...losesGpus([WEB, MODEL], 60_000),
    settings: { nodeTimeout: '6m' },
    expects: () => ({ ends: 'succeeds', keeps: { web: 2, model: 1 } }),
  },
  'a consumer crashes soon after its start': {
    chosen: 4,
    apps: [deployment('web', 3, { homes: [1, 2, 3] }), deployment('queue', 3, { homes: [4, 4, 4], isUnserved: true })],
    settings: { soak: 'default' },
    begin(cell) {
      let affected = 0
      cell.onPodOnTarget((pod) => {
        if (appOf(pod) !== 'queue') return
        if (++affected > 1) cell.harm('more than one pod of the consumer met the change')
        cell.script(pod, { 'crash-after': '8s' })
      })
    },
    expects: (way) => ({ ...costsOnce(way, /suspect/i, /queue/), keeps: { queue: 2 }, restores: ['web', 'queue'] }),
  },
  'a daemon crashes soon after its start': {
    chosen: 3,
    apps: [WEB, daemonSet('agent')],
    // The node has to become suspect long before this time is over.
    settings: { soak: 'default', nodeTimeout: '1h' },
    begin: crashesAgent,
    // Nothing changes on a staying node, so its DaemonSet pod goes on running.
    expects: (way) =>
      way.fate === 'removed'
        ? { ends: 'succeeds', keeps: { web: 2 } }
        : { ...costsOnce(way, /suspect/i, /agent/), keeps: { web: 2 }, restores: ['web'], givesBack: true },
  },
} as const satisfies Readonly<Record<string, Hazard>>
