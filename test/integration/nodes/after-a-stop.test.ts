/** What a user does after a safeguard has stopped an operation. `safeguards/` has the stops themselves. */
import { describe, expect, test } from 'vitest'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { remedyFor } from '../../../src/api/causes.ts'
import { Annotation, Label } from '../../../src/api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import type { Stored } from '../../explore/clusters/api-server.ts'
import { CLUSTER, type MessyWorld, MINUTE_MS } from '../../explore/clusters/run-scenario.ts'
import { runVirtually } from '../../support/harness/virtual-run.ts'
import type { Cell } from '../../support/safeguards/cell.ts'
import { deployment, type Hazard } from '../../support/safeguards/hazard.ts'
import { HAZARDS } from '../../support/safeguards/hazards.ts'
import { runCell } from '../../support/safeguards/run-cell.ts'
import { WAYS, type WayName } from '../../support/safeguards/ways.ts'

const OPERATION = { name: 'operation', namespace: CLUSTER.namespace }

/** Runs the hazard under the way, and then `act`. Returns what the judge of the table finds over the whole time. */
async function afterStop(
  hazard: Hazard,
  name: WayName,
  act: (stopped: Stored, cell: Cell, world: MessyWorld) => Promise<Stored>,
): Promise<readonly string[]> {
  const way = WAYS[name]
  const run = async (world: MessyWorld, cell: Cell) => await act(await way.run(world, cell, hazard), cell, world)
  return (await runCell(hazard, { ...way, run })).findings
}

async function unfreeze({ api, clock }: Cell): Promise<Stored> {
  for (const { metadata } of api.all(CONFIG_MAPS))
    if (metadata.labels?.[Label.trigger] === 'freeze') api.delete(CONFIG_MAPS, metadata)
  const status = (): Stored => api.get(NODE_OPERATIONS, OPERATION).status
  const deadline = clock.now() + 20 * MINUTE_MS
  do await clock.advance(5_000)
  while (status().phase === 'Running' && clock.now() < deadline)
  await clock.advance(5_000)
  return status()
}

const cordoned = ({ api }: Cell): string[] =>
  api.all(NODES).flatMap(({ metadata, spec }) => (spec.unschedulable ? metadata.name : []))

const workers = ({ machines }: Cell): string[] =>
  [...machines()].flatMap(([name, { type }]) => (type === 'worker' ? name : []))

/** Pods crash on every target until `isBad` is cleared. */
function badImage(state: { isBad: boolean }, ends: 'succeeds' | 'stops'): Hazard {
  return {
    apps: [deployment('web', 2)],
    begin: (cell) => cell.onPodOnTarget((pod) => state.isBad && cell.script(pod, { 'crash-after': '10s' })),
    expects: () => ({ ends, keeps: { web: 1 } }),
  }
}

describe.each(['rotate', 'group', 'no-surge'] as const)('a frozen %s', (way) => {
  test('replaces its suspect machine when it is resumed, and finishes', async () => {
    const state = { isBad: true }
    const findings = await afterStop(badImage(state, 'succeeds'), way, async ({ phase }, cell) => {
      const [suspect = ''] = cordoned(cell)
      const { uid } = cell.node(suspect).metadata
      expect([phase, cell.targets.has(suspect)]).toEqual(['Frozen', true])
      state.isBad = false
      const status = await unfreeze(cell)
      expect([status.message, status.counts.done]).toEqual(['2 nodes replaced', 2])
      expect([cordoned(cell), workers(cell).length, cell.node(suspect)?.metadata.uid === uid]).toEqual([[], 2, false])
      return status
    })
    expect(findings).toEqual([])
  })

  test('loses no further old machine when it is resumed with the same image', async () => {
    const findings = await afterStop(badImage({ isBad: true }, 'stops'), way, async (_frozen, cell) => {
      const status = await unfreeze(cell)
      expect(status).toMatchObject({ phase: 'Frozen', message: expect.stringContaining('Suspect: ') })
      expect(workers(cell).filter((name) => cell.chosen.includes(name))).toHaveLength(way === 'no-surge' ? 1 : 2)
      return status
    })
    expect(findings).toEqual([])
  })

  test('is rolled back to the former image, and leaves no machine behind', async () => {
    const state = { isBad: true }
    const findings = await afterStop(badImage(state, 'stops'), way, async (frozen, cell, world) => {
      const { api, clock } = cell
      const [{ from }] = api.get(MANAGED_CLUSTERS, CLUSTER).status.imageChanges
      state.isBad = false
      api.patch(NODE_OPERATIONS, OPERATION, { spec: { cancel: true } })
      await clock.advance(30_000)
      const nodeGroups = [{ ...api.get(MANAGED_CLUSTERS, CLUSTER).spec.nodeGroups[0], settings: { image: from } }]
      api.patch(MANAGED_CLUSTERS, CLUSTER, { spec: { nodeGroups } })
      const { phase } = await world.operate({ strategy: 'Replace', restart: undefined })
      const images = workers(cell).map((name) => cell.machines().get(name)?.settings.image)
      expect([phase, images, cordoned(cell)]).toEqual(['Succeeded', [from, from], []])
      return frozen
    })
    expect(findings).toEqual([])
  })

  test('keeps a new node that came up cordoned, and goes on once somebody uncordons it', async () => {
    const state = { isBad: true }
    const hazard: Hazard = {
      apps: [deployment('web', 2)],
      begin: (cell) => cell.onTarget((name) => state.isBad && cell.patchNode(name, { spec: { unschedulable: true } })),
      expects: () => ({ ends: 'succeeds', keeps: { web: 1 } }),
    }
    const findings = await afterStop(hazard, way, async (_frozen, cell) => {
      const [name = ''] = cordoned(cell)
      const wentDown = [...cell.wentDown]
      expect((await unfreeze(cell)).message).toContain(`the new node ${name} is cordoned`)
      expect(cell.wentDown).toEqual(wentDown)
      state.isBad = false
      cell.patchNode(name, { spec: { unschedulable: null } })
      return await unfreeze(cell)
    })
    expect(findings).toEqual([])
  })
})

test('a scale-down with a failed trial leaves the cluster Running, with only the suspect node cordoned', async () => {
  const findings = await afterStop(badImage({ isBad: true }, 'stops'), 'scale', async (status, cell) => {
    const taints = cell.api.all(NODES).flatMap(({ spec }) => spec.taints ?? [])
    expect([status.phase, status.result.suspects, cell.wentDown]).toEqual(['Failed', cordoned(cell), []])
    expect([cordoned(cell).length, taints.filter(({ key }) => key === Label.rotation)]).toEqual([1, []])
    expect(cell.api.get(MANAGED_CLUSTERS, CLUSTER).status.state).toBe('Running')
    return status
  })
  expect(findings).toEqual([])
})

test('a resumed retirement still knows that the new nodes lack a label', async () => {
  const hazard = HAZARDS['pods need a label of the old nodes']
  const findings = await afterStop(hazard, 'replace', async (_stopped, cell, world) => {
    const resumed = await WAYS.replace.run(world, cell, hazard)
    expect(resumed.message).toContain('the new nodes so far lack the label example.com/disk=ssd')
    return resumed
  })
  expect(findings).toEqual([])
})

test('through the CloudStack API, a long job fails the operation after nodeTimeout, and is not evicted', async () => {
  const hazard: Hazard = {
    apps: [deployment('job', 1, { kind: 'Job', script: { 'run-for': '10h' } })],
    settings: { drainTimeout: '30s', nodeTimeout: '2m' },
    begin({ api, pods }) {
      api.patch(PODS, pods('job')[0].metadata, {
        metadata: { labels: { 'kobe.kunobi.ninja/drain': 'wait-completed' } },
      })
      const annotations = { [Annotation.requestedThrough]: 'cloudstack' }
      api.listeners.push(({ type, object }) => {
        if (type === 'ADDED' && object.kind === 'NodeOperation')
          queueMicrotask(() => api.patch(NODE_OPERATIONS, OPERATION, { metadata: { annotations } }))
      })
    },
    expects: () => ({ ends: 'stops', spares: ['worker-1'], givesBack: true, names: [/job-\S+ must finish first/] }),
  }
  expect(await afterStop(hazard, 'scale', async (status) => status)).toEqual([])
})

describe.each([
  ['the drain', '30s'],
  ['the node', '10m'],
])('when a node that is off uses up the time of %s', (_limit, drainTimeout) => {
  const hazard = { ...HAZARDS['a node of the pool is unreachable'], settings: { drainTimeout } }

  test.each(['maintain', 'rollout', 'rotate', 'retire'] as const)('%s blames the node, and no budget', async (way) => {
    const findings = await afterStop(hazard, way, async (stopped) => {
      const { message, conditions, hold, result } = stopped
      const { reason } = conditions.find(({ type }: Stored) => type === 'Ready')
      expect(message).toMatch(/worker-1 has been unreachable .*default\/db-0: bring it back, or /)
      expect(message).toContain(
        ['rollout', 'rotate'].includes(way) ? 'name it with --node' : 'delete its Node and resume',
      )
      expect(message).not.toContain('budget')
      expect(remedyFor(reason, 'operator', (hold ?? result).obstacle)).toContain('bring back the node that is down')
      return stopped
    })
    expect(findings).toEqual([])
  })
})

test('the plan of a resume with no node left says what the run would wait for', async () => {
  const hazard = { ...HAZARDS['targets are cordoned'], chosen: 1, bystanders: 1, apps: [deployment('web', 2)] }
  const findings = await afterStop(hazard, 'replace', async (_stopped, cell, world) => {
    const resumed = await WAYS.replace.run(world, cell, hazard)
    expect([resumed.phase, resumed.plan?.batches]).toEqual(['Failed', []])
    expect(resumed.plan?.notes).toContainEqual({
      reason: 'PreflightFailed',
      level: 'Warning',
      message: expect.stringMatching(/^before the end: worker-1 has no replacement yet/),
    })
    return resumed
  })
  expect(findings).toEqual([])
})

describe('a retirement whose command has failed', () => {
  const TIMES = ['before the end', 'after the end', 'early in the resume'] as const

  /** The command fails once, and the moved pod crashes from the given time on. */
  function resumeAfterCrash(when: (typeof TIMES)[number], overrides = {}) {
    const hazard: Hazard = { chosen: 1, apps: [deployment('solo', 1)], expects: () => ({ ends: 'either' }) }
    const commands: string[] = []
    let resumed: Stored
    async function run(world: MessyWorld, cell: Cell): Promise<Stored> {
      const crash = (): void => cell.script(cell.pods('solo')[0], { 'crash-after': '1s', 'never-ready': 'true' })
      const options = { retirement: { replaces: false, hasCommand: true }, nodeTimeout: '1m' }
      const selector = { names: ['worker-1'] }
      world.stopOperator()
      const fail = async () => {
        if (when === 'before the end') crash()
        await cell.clock.after(10_000)
        return 1
      }
      expect((await runVirtually(world, { selector, options, command: fail })).phase).toBe('Failed')
      if (when === 'after the end') crash()
      await cell.clock.advance(10_000)
      if (when === 'early in the resume') cell.clock.setTimer(20_000, crash)
      const command = async (node: string) => commands.push(node) - 1
      resumed = await runVirtually(world, { selector, options: { ...options, overrides }, command })
      return resumed
    }
    return runCell(hazard, { ...WAYS.retire, run }).then(() => ({ commands, message: resumed.message }))
  }

  test.each(TIMES)('keeps the machine if its pod has crashed %s', async (when) => {
    expect(await resumeAfterCrash(when)).toEqual({ commands: [], message: expect.stringContaining('default/solo') })
    expect((await resumeAfterCrash(when, { acceptDamage: true })).commands).toEqual(['worker-1'])
  })
})
