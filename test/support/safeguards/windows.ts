/** Hazards in which the turns of nodes overlap, because one of them is much slower than the others. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { isCordonedByKobe } from '../../explore/clusters/course.ts'
import { appOf, type Cell } from './cell.ts'
import { deployment, type Hazard } from './hazard.ts'

const PLACES = 3
const SLOW = 'worker-2'

/** The drain of `SLOW` takes over two minutes. The first worker has the most workloads, so every way begins with it. */
const ONE_IS_SLOW = {
  chosen: 7,
  staying: 3,
  apps: [
    deployment('web', 7),
    deployment('api', 2, { homes: [1, 1] }),
    deployment('cart', 2, { homes: [1, 1] }),
    deployment('report', 1, {
      homes: [2],
      script: { 'stop-delay': '140s' },
      pod: { terminationGracePeriodSeconds: 150 },
    }),
  ],
  settings: { maxUnavailable: PLACES, soak: '5s', nodeTimeout: '5m' },
} as const

/** Nodes that are removed are all cordoned at the start. */
function expectLimit(cell: Cell): void {
  cell.api.listeners.push(({ object }) => {
    if (object.kind !== 'Node' || cell.way.fate === 'removed') return
    const cordoned = cell.api.all(NODES).filter((node) => isCordonedByKobe(node))
    if (cordoned.length > PLACES) cell.harm(`more than ${PLACES} nodes were cordoned`)
  })
}

export const WINDOWS = {
  'one turn is much slower than the others': {
    ...ONE_IS_SLOW,
    begin(cell) {
      expectLimit(cell)
      const isLast = (): boolean => cell.wentDown.at(-1) === SLOW
      // Without a command, the nodes count as gone only at the end, in the order of their names.
      const showsOrder = cell.way.slides && (cell.way.endsMachine || cell.way.fate === 'returns')
      cell.onEnd(() => !showsOrder || isLast() || cell.harm(`${cell.wentDown.at(-1)} has waited for ${SLOW}`))
    },
    expects: () => ({ ends: 'succeeds', keeps: { web: 6, api: 1 } }),
  },
  'a slow node goes beside a bad change': {
    ...ONE_IS_SLOW,
    apps: [...ONE_IS_SLOW.apps, deployment('shop', 3, { homes: [7, 7, 7] })],
    begin(cell) {
      let affected = 0
      cell.onPodOnTarget((pod) => {
        if (appOf(pod) !== 'shop') return
        if (++affected > 1) cell.harm('more than one pod of shop met the change')
        cell.script(pod, { 'crash-after': '2s' })
      })
    },
    expects: () => ({
      ends: 'stops',
      spares: ['worker-7'],
      keeps: { web: 6, shop: 2 },
      restores: ['shop'],
      names: [/suspect/i],
    }),
  },
  'a target dies while other nodes go on': {
    ...ONE_IS_SLOW,
    begin(cell) {
      let diedAt = Number.POSITIVE_INFINITY
      cell.onPodOnTarget(({ spec }) => {
        // The trial is over once the slow node's own pod has moved.
        if (diedAt <= cell.clock.now() || !cell.pods('report').some(({ metadata }) => metadata.deletionTimestamp))
          return
        diedAt = cell.clock.now()
        cell.script(cell.node(spec.nodeName), { power: 'off' })
      })
      // Its Lease shows within 25 seconds that the node is off.
      cell.onEviction(
        ({ spec }) =>
          cell.clock.now() > diedAt + 30_000 && cell.harm(`${spec.nodeName} was drained beside a dead target`),
      )
    },
    expects: () => ({ ends: 'stops', spares: [SLOW], names: [/not Ready|may be down|not running|unreachable/] }),
  },
  'Kobe is killed with nodes at different stages': {
    ...ONE_IS_SLOW,
    begin(cell) {
      expectLimit(cell)
      const seen = new Set<string>()
      cell.onDown((name) => {
        if (seen.has(name)) cell.harm(`${name} went down twice`)
        seen.add(name)
      })
    },
    isKilledWhen: (cell) =>
      cell.pods('report').some(({ metadata }) => metadata.deletionTimestamp) &&
      cell.serving('web').filter(({ spec }) => cell.targets.has(spec.nodeName)).length >= 3,
    expects: () => ({ ends: 'succeeds', keeps: { web: 6, api: 1 } }),
  },
} as const satisfies Readonly<Record<string, Hazard>>
