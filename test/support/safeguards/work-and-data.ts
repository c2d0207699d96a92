/** Hazards in which an eviction or a change loses something for good that no Service shows: a Job, data, or devices. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { RESOURCE_SLICES } from '../../../src/api/builtin/resource-slice.ts'
import type { FakeApiServer } from '../../explore/clusters/api-server.ts'
import { appOf, type Cell } from './cell.ts'
import { COST_OF_BAD_CHANGE, deployment, type Hazard, statefulSet } from './hazard.ts'

const DRIVER = 'gpu.example.com'
const WEB = deployment('web', 2)

export const backupJob = (spec: object = {}) =>
  deployment('backup', 1, { kind: 'Job', spec: { backoffLimit: 0, ...spec }, script: { 'run-for': '10h' } })

export const withEmptyDir = (mountPath: string) => ({
  volumes: [{ name: 'files', emptyDir: {} }],
  containers: [{ name: 'main', image: 'main', volumeMounts: [{ name: 'files', mountPath }] }],
})

export function publishDevices(api: FakeApiServer, nodeName: string): void {
  const pool = { name: nodeName, generation: 1, resourceSliceCount: 1 }
  const devices = [{ name: 'gpu-0' }, { name: 'gpu-1' }]
  api.create(RESOURCE_SLICES, { metadata: { name: nodeName }, spec: { driver: DRIVER, nodeName, pool, devices } })
}

/** A target loses its slice with its change, or soon after it has taken a pod if it only stays. A new node starts without one. */
function losesSlices(forMs?: number): Omit<Hazard, 'expects'> {
  return {
    chosen: 3,
    apps: [deployment('web', 3)],
    prepare({ api }) {
      for (const { metadata } of api.all(NODES)) publishDevices(api, metadata.name)
    },
    begin(cell) {
      const { api, clock } = cell
      const struck = new Set<string>()
      const strike = (name: string): void => {
        if (struck.has(name)) return
        struck.add(name)
        if (api.all(RESOURCE_SLICES).some(({ spec }) => spec.nodeName === name)) api.delete(RESOURCE_SLICES, { name })
        if (forMs !== undefined) clock.setTimer(forMs, () => publishDevices(api, name))
      }
      if (cell.way.fate !== 'removed') cell.onTarget(strike)
      else cell.onPodOnTarget(({ spec }) => clock.setTimer(10_000, () => strike(spec.nodeName)))
    },
  }
}

function guardsRedis(cell: Cell): void {
  cell.onEviction((pod) => appOf(pod) === 'redis' && cell.harm('the data of redis was deleted'))
}

export const WORK_AND_DATA = {
  'a Job has no retry': {
    apps: [WEB, backupJob()],
    settings: { drainTimeout: '30s', nodeTimeout: '2m' },
    begin(cell) {
      const [job] = cell.pods('backup')
      const isRunning = (): boolean => cell.pods('backup')[0]?.status.phase === 'Running'
      cell.clock.setTimer(240_000, () => cell.script(job, { 'run-for': '1s' }))
      cell.onEviction(
        (pod) => appOf(pod) === 'backup' && isRunning() && cell.harm('the Job was evicted, and has failed'),
      )
      cell.onDown((name) => name === 'worker-1' && isRunning() && cell.harm('the Job went down with its node'))
    },
    expects: () => ({ ends: 'succeeds', keeps: { web: 1 }, foretells: [/for good.*Job default\/backup/] }),
  },
  'a database has its data in an emptyDir': {
    apps: [WEB, statefulSet('redis', 1, { pod: withEmptyDir('/data') })],
    begin: guardsRedis,
    expects: () => ({
      ...{ ends: 'stops', spares: ['worker-1'], keeps: { redis: 1 } },
      names: [/emptyDir \/data.*--discard-volume default\/redis/],
    }),
  },
  'the data in an emptyDir is given up': {
    apps: [
      statefulSet('redis', 1, { pod: withEmptyDir('/data') }),
      statefulSet('controller', 1, { pod: withEmptyDir('/home/argocd') }),
    ],
    settings: { overrides: { discardVolumes: ['default/redis'] } },
    expects: () => ({
      ends: 'succeeds',
      reports: [/Data lost: the emptyDir \/data of pod default\/redis-0/],
      neverSays: /\/home\/argocd/,
    }),
  },
  'ResourceSlices vanish': {
    ...losesSlices(),
    expects: ({ fate }) => ({
      ...{ ends: 'stops', costs: COST_OF_BAD_CHANGE[fate], countsEmptyWorkers: true, keeps: { web: 2 } },
      names: [/0 devices of gpu\.example\.com instead of 2/],
    }),
  },
  'ResourceSlices return after a minute': {
    ...losesSlices(60_000),
    settings: { nodeTimeout: '6m' },
    expects: () => ({ ends: 'succeeds', keeps: { web: 2 } }),
  },
} as const satisfies Readonly<Record<string, Hazard>>
