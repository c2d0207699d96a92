/** Hazards in which the script of `kobe node maintain` turns bad between two parts of a run, after it has been proven. */

import type { Cell } from './cell.ts'
import { deployment, type Hazard } from './hazard.ts'

/** From now on, pods crash on every node that gets the script. Only one node may get it. */
function breakScript(cell: Cell): void {
  const broken = new Set<string>()
  cell.onDown((name) => {
    if (broken.add(name).size > 1) cell.harm(`the bad script reached ${[...broken].join(' and ')}`)
  })
  cell.onPodOnTarget((pod) => broken.has(pod.spec.nodeName) && cell.script(pod, { 'crash-after': '10s' }))
  cell.onEnd(() => {
    const uncordoned = [...broken].filter((name) => !cell.node(name).spec.unschedulable)
    if (broken.size === 0) cell.harm('the hazard is set up wrongly: no node got the bad script')
    if (uncordoned.length > 0) cell.harm(`${uncordoned} has the bad script, and is in service`)
  })
}

const STOPS_AT_ONE_NODE = {
  chosen: 8,
  apps: [deployment('web', 8)],
  settings: { soak: '20s' },
  expects: () => ({ ends: 'stops', keeps: { web: 4 }, restores: ['web'], names: [/suspect/i] }),
} satisfies Hazard

export const LATER_PARTS = {
  'a script is edited before a resume': {
    ...STOPS_AT_ONE_NODE,
    parts: { ends: (commands, part) => part === 0 && commands >= 2, beforeResume: breakScript },
  },
  'a patch turns bad in a run that does one node a night': {
    ...STOPS_AT_ONE_NODE,
    parts: {
      isScheduled: true,
      ends: (commands) => commands > 0,
      beforeResume(cell, part) {
        // The scheduler now prefers the first node, which has long been proven, to the node of the last night.
        if (part > 1) cell.taint(cell.wentDown.at(-1)!, { key: 'example.com/busy', effect: 'PreferNoSchedule' })
        if (part === 3) breakScript(cell)
      },
    },
  },
} as const satisfies Readonly<Record<string, Hazard>>
