/** What runs do about Jobs, data in an `emptyDir`, ResourceSlices and workloads without pods, beyond the table of safeguards. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { DEPLOYMENTS, STATEFUL_SETS } from '../../../src/api/builtin/apps.ts'
import { CRON_JOBS, JOBS } from '../../../src/api/builtin/batch.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { RESOURCE_SLICES } from '../../../src/api/builtin/resource-slice.ts'
import type { ResourceType } from '../../../src/api/resource.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { podsOfApp, type Stored } from '../../explore/clusters/api-server.ts'
import type { App } from '../../explore/clusters/scenario.ts'
import { rightsOf } from '../../support/checks/rights.ts'
import { inRetireWorld, OLD, OLD_POOL, type RetireWorld } from '../../support/harness/retire-world.ts'
import { abortVirtually, runVirtually } from '../../support/harness/virtual-run.ts'
import { ROOT } from '../../support/run.ts'
import { backupJob, publishDevices, withEmptyDir } from '../../support/safeguards/work-and-data.ts'

const WEB: App = { name: 'web', kind: 'Deployment', replicas: 5 }
const KINDS = [JOBS, CRON_JOBS, RESOURCE_SLICES]
const ON_OLD = { nodeSelector: OLD_POOL.matchLabels }
const QUICK = { nodeTimeout: '2m', jobTimeout: '10m' }

const notesOf = ({ plan }: Stored): string => plan.notes.map(({ message }: Stored) => message).join('\n')

function failReading({ api }: RetireWorld, types: readonly ResourceType[], code: KubeError['code']): void {
  const connect = api.client.bind(api)
  api.client = (before) =>
    connect((type) => {
      before?.(type)
      if (types.some(({ plural }) => plural === type?.plural)) throw new KubeError(code, 'it does not work')
    })
}

async function addNewPool({ addNode, clock }: RetireWorld): Promise<void> {
  for (const name of ['new-1', 'new-2']) addNode(name)
  await clock.advance(10_000)
}

function addIdle({ api }: RetireWorld, type: ResourceType, name: string, pod: object): void {
  const template = { metadata: { labels: { name } }, spec: { containers: [{ name }], ...pod } }
  const spec = {
    [CRON_JOBS.kind]: { schedule: '0 0 29 2 *', jobTemplate: { spec: { template } } },
    [JOBS.kind]: { suspend: true, template },
  }[type.kind] ?? { replicas: 0, selector: { matchLabels: { name } }, template }
  api.create(type, { metadata: { name, namespace: 'default' }, spec })
}

describe('a retirement, and what has no pods now', () => {
  test.each<[string, ResourceType]>([CRON_JOBS, JOBS, DEPLOYMENTS, STATEFUL_SETS].map((type) => [type.kind, type]))(
    'is refused for a %s that only the chosen nodes admit, and goes on with the advised option',
    (kind, type) =>
      inRetireWorld([WEB], async (world) => {
        await addNewPool(world)
        addIdle(world, type, 'nightly', ON_OLD)
        addIdle(world, type, 'anywhere', {})
        addIdle(world, type, 'nowhere', { nodeSelector: { pool: 'none' } })
        const { phase, message } = await world.retire()
        expect([phase, world.cordoned()]).toEqual(['Refused', []])
        expect(message).toMatch(new RegExp(`: ${kind} default/nightly can run on no staying node.*--allow-no-room`))
        const accepted = await world.retire({ options: { overrides: { allowNoRoom: true } } })
        expect(accepted.phase).toBe('Succeeded')
        expect(notesOf(accepted)).toContain(`only the chosen nodes admit them: ${kind} default/nightly`)
      }),
  )

  test('is refused for a CronJob that does not tolerate the staying nodes', () =>
    inRetireWorld([], async (world) => {
      await addNewPool(world)
      const taint = { key: 'dedicated', effect: 'NoSchedule' }
      for (const name of ['new-1', 'new-2']) world.api.patch(NODES, { name }, { spec: { taints: [taint] } })
      addIdle(world, CRON_JOBS, 'nightly', {})
      addIdle(world, CRON_JOBS, 'tolerant', { tolerations: [taint] })
      expect((await world.retire()).message).toContain(': CronJob default/nightly can run on no staying node')
    }))

  test('is refused for a CronJob whose other nodes somebody has cordoned', () =>
    inRetireWorld([], async (world) => {
      await addNewPool(world)
      const patch = { metadata: { labels: { batch: 'true' } } }
      world.api.patch(NODES, { name: 'worker-1' }, patch)
      world.api.patch(NODES, { name: 'new-1' }, { ...patch, spec: { unschedulable: true } })
      addIdle(world, CRON_JOBS, 'nightly', { nodeSelector: { batch: 'true' } })
      expect((await world.retire()).message).toContain(': CronJob default/nightly can run on no staying node')
    }))

  test('is refused while the list of CronJobs fails', () =>
    inRetireWorld([WEB], async (world) => {
      await addNewPool(world)
      failReading(world, [CRON_JOBS], 'ServerError')
      expect(await world.retire()).toMatchObject({ phase: 'Refused', message: expect.stringContaining('CronJobs') })
    }))
})

describe('roles and older servers', () => {
  test.each(['maintain', 'nodes'])('deploy/rbac/%s.yaml may list and watch the three kinds', (file) => {
    const granted = parseAllDocuments(readFileSync(join(ROOT, `deploy/rbac/${file}.yaml`), 'utf8'))
      .map((one) => one.toJS())
      .filter(({ kind, metadata }) => kind === 'ClusterRole' && metadata.name === `kobe-${file}`)
      .flatMap(rightsOf)
      .map(({ verb, what }) => `${verb} ${what}`)
    const needed = KINDS.flatMap(({ group, plural }) => ['list', 'watch'].map((verb) => `${verb} ${group}/${plural}`))
    expect(granted).toEqual(expect.arrayContaining(needed))
  })

  test('a run without those rights works, and its plan names what it could not check', () =>
    inRetireWorld([WEB, backupJob()], async (world) => {
      failReading(world, KINDS, 'Forbidden')
      const ended = await runVirtually(world)
      expect(ended).toMatchObject({ phase: 'Succeeded', result: { endedJobs: ['Job default/backup'] } })
      for (const { plural } of KINDS)
        expect(notesOf(ended)).toContain(`lacks the permission to list ${plural} (see deploy/rbac/maintain.yaml): a `)
    }))

  test('so does a run on a server without ResourceSlices', () =>
    inRetireWorld([WEB], async (world) => {
      failReading(world, [RESOURCE_SLICES], 'NotFound')
      const ended = await runVirtually(world)
      expect(ended.phase).toBe('Succeeded')
      expect(notesOf(ended)).toContain('the cluster does not serve resource.k8s.io/v1')
    }))

  test.each([JOBS, RESOURCE_SLICES])('nothing is evicted while the list of $plural fails', (type) =>
    inRetireWorld([WEB, backupJob()], async (world) => {
      failReading(world, [type], 'ServerError')
      const { message } = await runVirtually(world, { options: QUICK })
      expect([message, world.evictions]).toEqual([expect.stringContaining(`${type.plural} could not be listed`), []])
    }),
  )
})

describe('a Job without a retry', () => {
  const evictionTime = async (world: RetireWorld): Promise<number> => {
    const start = world.clock.now()
    let at = Number.NaN
    world.api.listeners.push(({ type, object }) => {
      if (type === 'EVICTED' && object.metadata.labels.app === 'backup') at ||= world.clock.now()
    })
    const { phase, result } = await runVirtually(world, { options: { jobTimeout: '1h' } })
    expect([phase, result.endedJobs]).toEqual(['Succeeded', ['Job default/backup']])
    return at - start
  }

  test('is evicted and named once the timeout for jobs is over', () =>
    inRetireWorld([WEB, backupJob()], async (world) => {
      expect(await evictionTime(world)).toBeGreaterThanOrEqual(3_600_000)
    }))

  test('is not awaited if it ignores disruptions', () => {
    const rules = [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }]
    return inRetireWorld([WEB, backupJob({ podFailurePolicy: { rules } })], async (world) => {
      expect(await evictionTime(world)).toBeLessThan(3_600_000)
    })
  })

  test('needs no room on the nodes that stay', () =>
    inRetireWorld(
      [WEB, { ...backupJob(), pod: { nodeSelector: { 'kubernetes.io/hostname': 'worker-1' } } }],
      async (world) => {
        await addNewPool(world)
        world.clock.setTimer(600_000, () => world.api.delete(JOBS, { namespace: 'default', name: 'backup' }))
        const { phase } = await world.retire()
        expect([phase, world.evictions.filter(({ app }) => app === 'backup')]).toEqual(['Succeeded', []])
      },
    ))
})

describe('data in an emptyDir', () => {
  const pinned = { ...withEmptyDir('/data'), nodeSelector: { 'kubernetes.io/hostname': 'worker-1' } }
  const REDIS: App = { name: 'redis', kind: 'StatefulSet', replicas: 1, pod: pinned }

  test('keeps its node also if the pod is pinned there, and the other nodes are done', () =>
    inRetireWorld([WEB, REDIS], async (world) => {
      const { phase, result } = await runVirtually(world)
      expect([phase, world.drainedNodes().sort()]).toEqual(['Failed', OLD.slice(1)])
      expect(result.leftOut).toMatchObject([{ name: 'worker-1', reason: 'LocalData' }])
    }))

  test('does not keep a dead node', () =>
    inRetireWorld([WEB, REDIS], async (world) => {
      const { api, clock } = world
      const power = (to: string) =>
        api.patch(NODES, { name: 'worker-1' }, { metadata: { annotations: { [NODE_ANNOTATIONS.power]: to } } })
      power('off')
      await clock.advance(90_000)
      expect(podsOfApp(api, 'redis')[0].metadata.deletionTimestamp).toBeUndefined()
      const { plan } = await runVirtually(world, { selector: { names: ['worker-1'] }, options: QUICK })
      expect([plan.leftOut, plan.totalNodes]).toEqual([[], 1])
    }))
})

test('an abort keeps a node out of service that has lost its ResourceSlice', () =>
  inRetireWorld([WEB], async (world) => {
    const { api, clock } = world
    for (const name of OLD) publishDevices(api, name)
    const changed: string[] = []
    await runVirtually(world, {
      async command(name) {
        changed.push(name)
        api.delete(RESOURCE_SLICES, { name })
        return 0
      },
      diesWhen: ({ message }) => /0 devices/.test(message ?? ''),
    })
    await clock.advance(120_000)
    await abortVirtually(world, 'maintain')
    expect([changed.length, world.cordoned()]).toEqual([1, changed])
  }))
