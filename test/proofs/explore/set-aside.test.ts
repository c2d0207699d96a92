/** `kobe node maintain` with `--skip`, `--max-failed` and `--scheduled`, on the virtual clock. */

import { expect, test } from 'vitest'
import { EVENTS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { accountOf, leftNodes } from '../../../src/core/maintain/end/account.ts'
import { lastTurnOf } from '../../../src/core/maintain/receipts/last-turn.ts'
import type { Intervention } from '../../../src/core/maintain/record/interventions.ts'
import { type CommandOutcome, RUN_OBJECT, type RunOptions } from '../../../src/core/maintain/record/record.ts'
import { updateLease } from '../../../src/runs/run-lock.ts'
import { readRun } from '../../../src/runs/run-store.ts'
import type { Stored } from '../../explore/clusters/api-server.ts'
import { type MessyWorld, MINUTE_MS } from '../../explore/clusters/run-scenario.ts'
import { runVirtually, type VirtualRun } from '../../support/harness/virtual-run.ts'
import type { Cell } from '../../support/safeguards/cell.ts'
import { deployment, type Hazard, statefulSet } from '../../support/safeguards/hazard.ts'
import { runCell } from '../../support/safeguards/run-cell.ts'
import { WAYS } from '../../support/safeguards/ways.ts'

const OPTIONS: Partial<RunOptions> = { soak: '5s', nodeTimeout: '3m', drainTimeout: '30s' }

const worker = (number: number): string => `worker-${number}`
const workers = (count: number): string[] => Array.from({ length: count }, (_, index) => worker(index + 1))

interface Team {
  readonly cell: Cell
  /** Runs the command line once, and returns the operation's last status with the nodes for which the command ran. */
  run(run?: Omit<VirtualRun, 'command'>, outcomeOf?: (node: string) => CommandOutcome): Promise<Stored>
}

/** Fails if an app ever has fewer serving pods than `keeps` says. */
async function inCluster(
  { keeps, ...hazard }: Pick<Hazard, 'chosen' | 'apps'> & { keeps: Record<string, number> },
  act: (team: Team) => Promise<void>,
): Promise<void> {
  async function play(world: MessyWorld, cell: Cell): Promise<Stored> {
    world.stopOperator()
    async function run({ options, ...more }: VirtualRun = {}, outcomeOf = (_node: string): CommandOutcome => 0) {
      const ran: string[] = []
      const command = async (node: string): Promise<CommandOutcome> => outcomeOf(ran[ran.push(node) - 1] ?? '')
      return { ...(await runVirtually(world, { ...more, command, options: { ...OPTIONS, ...options } })), ran }
    }
    await act({ cell, run })
    return { phase: 'Failed' }
  }
  const expects = () => ({ ends: 'either', keeps }) as const
  const trace = process.env['TRACE'] ? console.log : undefined
  expect((await runCell({ ...hazard, expects }, { ...WAYS.maintain, run: play }, trace)).findings).toEqual([])
}

const failsOn =
  (...names: string[]) =>
  (node: string): CommandOutcome =>
    Number(names.includes(node))

const leftOut = ({ result }: Stored): string[] =>
  (result.leftOut ?? []).map(({ name, reason }: Stored) => `${name} ${reason}`)

async function switchOff(cell: Cell, name: string): Promise<void> {
  cell.request(name, 'Stopping')
  await cell.clock.advance(MINUTE_MS)
}

const FIVE = { chosen: 5, apps: [deployment('web', 5)], keeps: { web: 3 } }

test('a command that fails everywhere costs two nodes under --max-failed 5, however many nights follow', () =>
  inCluster(FIVE, async ({ run }) => {
    const nights: unknown[] = []
    for (const _night of [1, 2, 3, 4]) {
      const { ran, phase } = await run({ options: { maxFailed: 5, scheduled: true }, onlyIf: () => 0 }, () => 1)
      expect(phase).toBe('Failed')
      nights.push(ran)
    }
    expect(nights).toEqual([[worker(1)], [worker(2)], workers(2), workers(2)])
  }))

test('a failure beyond the limit stops the run, and a resume with a higher limit retries the failed nodes last', () =>
  inCluster(FIVE, async ({ run, cell }) => {
    const bad = [worker(2), worker(3)]
    const first = await run({ options: { maxFailed: 1 } }, failsOn(...bad))
    expect([first.ran, leftOut(first)]).toEqual([workers(3), ['worker-2 SetAside']])
    expect(first.message).toContain('CommandFailed: worker-3')
    expect(bad.map((name) => cell.node(name).spec.unschedulable)).toEqual([true, true])

    const second = await run({ options: { maxFailed: 2 } }, failsOn(worker(2)))
    expect([second.ran, leftOut(second)]).toEqual([[4, 5, 2, 3].map(worker), ['worker-2 SetAside']])
    const third = await run()
    expect([third.phase, third.ran, cell.node(worker(2)).spec.unschedulable]).toEqual([
      'Succeeded',
      [worker(2)],
      undefined,
    ])
  }))

test('a command that has timed out is set aside, and no resume repeats it unasked', () =>
  inCluster(FIVE, async ({ run }) => {
    const options = { maxFailed: 1 }
    expect((await run({ options }, (node) => (node === worker(3) ? 'TimedOut' : 0))).ran).toEqual(workers(5))
    const again = await run({ options })
    expect([again.ran, leftOut(again)]).toEqual([[], ['worker-3 SetAside']])
    expect((await run({ options, retry: [worker(3)] })).phase).toBe('Succeeded')
  }))

test('a resume with --skip goes on without the failed node, which keeps its cordon', () =>
  inCluster(FIVE, async ({ run, cell }) => {
    await run({}, failsOn(worker(1)))
    const resumed = await run({ options: { skip: [worker(1)] } })
    expect([resumed.phase, resumed.ran, leftOut(resumed)]).toEqual([
      'Succeeded',
      workers(5).slice(1),
      ['worker-1 SkippedByName'],
    ])
    expect(cell.node(worker(1)).spec.unschedulable).toBe(true)
  }))

test('a database that has lost a member with a dead node blocks the nodes of its other members, and no further one', () =>
  inCluster(
    { chosen: 6, apps: [deployment('web', 6), statefulSet('db', 3, { homes: [1, 2, 3] })], keeps: { db: 2, web: 3 } },
    async ({ run, cell }) => {
      await switchOff(cell, worker(1))
      const { ran, phase } = await run({ options: { maxFailed: 1 } })
      expect([phase, ran]).toEqual(['Failed', [4, 5, 6].map(worker)])
    },
  ))

test('the last Ready pod of a pair stays while the other one is on a dead node', () =>
  inCluster(
    { chosen: 4, apps: [deployment('web', 4), statefulSet('db', 2, { homes: [1, 2] })], keeps: { db: 1 } },
    async ({ run, cell }) => {
      await switchOff(cell, worker(1))
      expect((await run({ options: { skip: [worker(1)] } })).ran).toEqual([3, 4].map(worker))
    },
  ))

test('--older-than takes the nodes without a recent success', () =>
  inCluster(FIVE, async ({ run, cell }) => {
    await run({ options: { skip: [worker(2)] } })
    expect((await run({ options: { olderThan: '1h' } })).ran).toEqual([worker(2)])
    await cell.clock.advance(MINUTE_MS)
    expect((await run({ options: { olderThan: '1m' } })).ran).toHaveLength(5)
  }))

test('the record does not grow with the finished nodes, and a killed run repeats none of them', () =>
  inCluster({ ...FIVE, chosen: 8 }, async ({ run, cell }) => {
    let most = 0
    cell.api.listeners.push(({ object: { kind, metadata, data } }) => {
      const text = kind === 'ConfigMap' && metadata.name === RUN_OBJECT.name && data['run.v2.json']
      if (text) most = Math.max(most, Object.keys(JSON.parse(text).commands).length)
    })
    const killed = await run({ diesWhen: ({ counts }) => counts?.done === 6 })
    expect(most).toBeLessThanOrEqual(2)
    // One node loses its annotation, and with it the details of its turn.
    cell.patchNode(killed.ran[0], { metadata: { annotations: { [Annotation.lastMaintenance]: 'null' } } })
    const resumed = await run()
    expect([...killed.ran, ...resumed.ran].toSorted().join()).toBe(workers(8).join())
    expect(resumed.phase).toBe('Succeeded')
  }))

test('a suspect node remembers that, and has a Warning, also after a resume that skips it', () =>
  inCluster(FIVE, async ({ run, cell }) => {
    const outcomes = new Set<string | undefined>()
    cell.api.listeners.push(({ type, object, old }) => {
      const isPlaced =
        object.kind === 'Pod' && type !== 'EVICTED' && !old?.spec.nodeName && object.spec.nodeName === worker(1)
      if (isPlaced) queueMicrotask(() => cell.script(object, { 'crash-after': '2s' }))
    })
    expect((await run({ options: { maxFailed: 5 } })).ran).toEqual([worker(1)])
    const warnings = cell.api
      .all(EVENTS)
      .filter(({ type, involvedObject }) => type === 'Warning' && involvedObject.name === worker(1))
    expect(warnings.map(({ reason }) => reason)).toContain('NodeSuspect')
    cell.api.listeners.push(() => outcomes.add(lastTurnOf(cell.node(worker(1)))?.outcome))
    await run({ options: { skip: [worker(1)] } })
    expect([...outcomes]).toEqual(['Suspect'])
  }))

test('a freeze counts against no timeout', () =>
  inCluster(FIVE, async ({ run, cell }) => {
    const freeze = (freezes: Intervention[]) =>
      updateLease(cell.api.client(), (holder) => ({ holder, requests: { freezes } }))
    const phases = new Set<string>()
    const writes: Promise<void>[] = []
    cell.clock.setTimer(1_000, () => writes.push(freeze([{ id: 'one', requestedBy: 'bob', since: '' }])))
    cell.clock.setTimer(10 * MINUTE_MS, () => writes.push(freeze([])))
    const { phase, ran } = await run({ diesWhen: (status) => !phases.add(status.phase) })
    await Promise.all(writes)
    expect([phase, ran.length, phases.has('Frozen')]).toEqual(['Succeeded', 5, true])
  }))

const BLOCKED = deployment('vault', 1, { homes: [4], budget: { name: 'vault', spec: { maxUnavailable: 0 } } })

test('without --only-if, a schedule starts anew once only a blocked node is left', () =>
  inCluster({ chosen: 4, apps: [deployment('web', 3), BLOCKED], keeps: { web: 2, vault: 1 } }, async ({ run }) => {
    for (const _night of [1, 2]) {
      const { ran, message } = await run({ options: { scheduled: true } })
      expect([ran.toSorted(), message]).toEqual([workers(3), expect.stringContaining('DrainFailed: worker-4')])
    }
  }))

function offerGpus({ api }: Cell, name: string, count: number): CommandOutcome {
  api.patch(NODES, { name }, { status: { allocatable: { 'nvidia.com/gpu': `${count}` } } }, { subresource: 'status' })
  return 0
}

const NIGHTLY = { options: { scheduled: true }, onlyIf: () => 0 }
const afterFirstNode = ({ counts }: Stored): boolean => counts?.done === 1

test('a schedule that was killed after its first node still blames that node for the GPUs that it has lost', () =>
  inCluster({ chosen: 3, apps: [], keeps: {} }, async ({ run, cell }) => {
    for (const name of workers(3)) offerGpus(cell, name, 4)
    const killed = await run({ ...NIGHTLY, diesWhen: afterFirstNode }, (node) => offerGpus(cell, node, 0))
    const next = await run(NIGHTLY, (node) => offerGpus(cell, node, 0))
    expect([killed.ran, next.ran, next.message]).toEqual([
      [worker(1)],
      [],
      expect.stringContaining('Suspect: worker-1'),
    ])
  }))

test('a resume notices that a finished node has lost its GPUs while no run was working', () =>
  inCluster({ chosen: 3, apps: [], keeps: {} }, async ({ run, cell }) => {
    for (const name of workers(3)) offerGpus(cell, name, 4)
    await run({}, failsOn(worker(2)))
    offerGpus(cell, worker(1), 0)
    const { ran, message } = await run()
    expect([ran.includes(worker(3)), message]).toEqual([false, expect.stringContaining('Suspect: worker-1')])
  }))

test('a schedule proves the patch of an interrupted night before it takes a finished node again', () =>
  inCluster(FIVE, async ({ run, cell }) => {
    cell.api.listeners.push(({ type, object, old }) => {
      const isPlaced =
        object.kind === 'Pod' && type !== 'EVICTED' && !old?.spec.nodeName && object.spec.nodeName === worker(1)
      if (isPlaced) queueMicrotask(() => cell.script(object, { 'crash-after': '2s' }))
    })
    await run({ ...NIGHTLY, diesWhen: afterFirstNode })
    const { ran, message } = await run(NIGHTLY)
    expect([ran, message]).toEqual([[], expect.stringContaining('Suspect: worker-1')])
  }))

test('a schedule whose patch is proven takes the finished nodes again, after those that have waited', () =>
  inCluster(FIVE, async ({ run }) => {
    await run(NIGHTLY, failsOn(worker(4)))
    expect((await run(NIGHTLY)).ran).toEqual([4, 5, 1, 2, 3].map(worker))
  }))

test('in a week of nights, three bad nodes keep no patch from any other node', { timeout: 600_000 }, () => {
  const [blocked, failing, dying] = [worker(4), worker(9), worker(15)]
  const apps = [deployment('web', 6, { homes: [1, 2, 3, 9, 15, 20] }), statefulSet('db', 2, { homes: [5, 6] }), BLOCKED]
  return inCluster({ chosen: 20, apps, keeps: { web: 3, db: 1, vault: 1 } }, async ({ run, cell }) => {
    const patches = new Map<string, number>()
    for (let night = 1; night <= 7; night += 1) {
      if (night === 3) await switchOff(cell, dying)
      const isDead = (node: string): boolean => night >= 3 && node === dying
      const needsPatch = (node: string): number => Number(patches.get(node) === night)
      const { ran, phase } = await run(
        {
          options: { scheduled: true, maxFailed: 2, maxUnavailable: 3 },
          onlyIf: (node) => (isDead(node) ? 255 : needsPatch(node)),
        },
        (node) => (node === failing ? 1 : Number(!patches.set(node, night))),
      )
      const behind = workers(20).filter((node) => patches.get(node) !== night)
      expect([night, phase, behind]).toEqual([night, 'Failed', [blocked, failing, ...(night < 3 ? [] : [dying])]])
      expect(new Set(ran).size).toBe(ran.length)
      await cell.clock.advance(MINUTE_MS)
    }
    // This is the list that `kobe node status` prints.
    const { record } = (await readRun(cell.api.client())) ?? {}
    const account = accountOf(record!, { nodes: cell.api.all(NODES), now: cell.clock.now() })
    expect(leftNodes(account)).toHaveLength(3)
    expect(leftNodes(account)).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ node: blocked, outcome: 'Blocked', why: expect.stringContaining('vault') }),
        expect.objectContaining({ node: failing, outcome: 'Failed', why: 'its command exited with 1' }),
        expect.objectContaining({
          node: dying,
          outcome: 'Failed',
          why: '--only-if gave no answer: it exited with 255',
        }),
      ]),
    )
    const outcomes = workers(20).map((name) => [name, lastTurnOf(cell.node(name))?.outcome])
    expect(outcomes.filter(([, outcome]) => outcome !== 'Succeeded')).toEqual([
      [blocked, 'Failed'],
      [failing, 'Failed'],
    ])
  })
})
