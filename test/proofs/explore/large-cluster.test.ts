/** The last read before a node stops, in a cluster whose nodes take long to list. */
import { expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { inWorld, MACHINES } from '../../explore/clusters/run-scenario.ts'
import { restartOf } from '../../explore/clusters/scenario.ts'

/** Its successor becomes Ready during the list, and the planner stores that before it stops the node. */
const web = { name: 'web', kind: 'Deployment', replicas: 1, on: 1, script: { 'ready-delay': '2s' } } as const

test.for([
  ['a quick write, the same list serves', 10, 1],
  ['a slow write, the nodes are listed again', 600, 2],
] as const)('after %s', ([, hostMs, expected]) =>
  inWorld(restartOf({ apps: [web] }, { workers: 501 }), async ({ api, clock, operate }) => {
    const steps: string[] = []
    api.listeners.push(({ type, object }) => {
      if (type === 'EVICTED') steps.push('evict')
      if (object.metadata.name === MACHINES.name) steps.push('stop')
    })
    api.latency = (type, isList) => {
      if (type?.plural === MANAGED_CLUSTERS.plural) return clock.after(hostMs)
      if (type?.plural !== NODES.plural || !isList) return undefined
      steps.push('list')
      return clock.after(3_000)
    }
    expect((await operate({ selector: { names: ['worker-1'] } })).phase).toBe('Succeeded')
    expect(steps.slice(steps.indexOf('evict') + 1, steps.indexOf('stop'))).toEqual(Array(expected).fill('list'))
  }),
)
