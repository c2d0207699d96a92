/** The gate between waves remembers what a command has done, on the virtual clock. */

import { expect, test } from 'vitest'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DAY_MS } from '../../../src/base/day.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { readHistory } from '../../../src/runs/history-store.ts'
import { readRun } from '../../../src/runs/run-store.ts'
import { podsOfApp } from '../../explore/clusters/api-server.ts'
import {
  type Fleet,
  inFleet,
  runRound,
  startRound,
  type VirtualRound,
  waveOf,
} from '../../support/harness/virtual-round.ts'
import { runVirtually, type VirtualRun } from '../../support/harness/virtual-run.ts'

const HOUR_MS = 3_600_000
const BAKING = [waveOf(['dev'], { bakeMs: HOUR_MS }), waveOf(['prod'])]
const APPROVING = [waveOf(['dev']), waveOf(['prod'], { needsApproval: true })]
const ROUNDS = { namespace: 'kube-system', name: 'kobe-maintain-rounds' }
const REJECTED = expect.stringContaining('is rejected')

function gateIn(fleet: Fleet) {
  const { clock } = fleet
  const api = (context: string) => fleet.worlds.get(context)!.api
  const power = (name: string, to: string, context = 'dev') =>
    api(context).patch(NODES, { name }, { metadata: { annotations: { [NODE_ANNOTATIONS.power]: to } } })
  async function night(round: Partial<VirtualRound> = {}, run: VirtualRun = {}) {
    const [ran, sent, starts]: [string[], string[], (string | undefined)[]] = [[], [], []]
    const runIn = (context: string): VirtualRun => ({
      receivers: [
        { name: 'heartbeat', type: 'webhook', isHeartbeat: true },
        { name: 'chat', type: 'slack' },
      ],
      post: (name, body) => sent.push(`${name} ${body.text ?? ''}`.trim()) && 200,
      ...run,
      async command(node, call) {
        ran.push(context)
        starts.push(call.roundStart)
        return context === 'dev' && run.command ? await run.command(node, call) : 0
      },
      options: { change: 'os', scheduled: true, olderThan: '30d', soak: '2s', nodeTimeout: '10m', ...run.options },
    })
    const outcome = await runRound(fleet, { waves: BAKING, runIn, forMs: 150_000, ...round })
    return { ...outcome, message: outcome.error?.message, ran: ran.join(' '), sent, starts }
  }
  /** Lets the nodes notice what has happened, and then jumps ahead. */
  async function pass(ms: number): Promise<void> {
    await clock.advance(120_000)
    await clock.skip(ms)
    await clock.advance(70_000)
  }
  function rebuild(name: string, context = 'dev', as = name): void {
    const { metadata, spec, status } = api(context).get(NODES, { name })
    const annotations = { [NODE_ANNOTATIONS.kubelet]: 'simulated' }
    if (as === name) api(context).delete(NODES, { name })
    api(context).create(NODES, {
      metadata: { name: as, annotations, labels: metadata.labels },
      spec: { providerID: spec.providerID },
      status,
    })
  }
  const approve = (more: Partial<VirtualRound> = {}, run: VirtualRun = {}) => night({ approves: true, ...more }, run)
  return { fleet, api, power, night, pass, rebuild, approve }
}

const inGate = (act: (gate: ReturnType<typeof gateIn>) => Promise<void>) =>
  inFleet({ dev: { workers: 3, replicas: 4 }, prod: { workers: 2, replicas: 4 } }, (fleet) => act(gateIn(fleet)))

test('a node that the command kills rejects it whatever maxFailed allows, until a person approves', () =>
  inGate(async ({ night, power, pass, approve, api }) => {
    const waves = [waveOf(['dev']), waveOf(['prod'])]
    let calls = 0
    const run = {
      options: { maxFailed: 2, nodeTimeout: '3m' },
      command: async (node: string) => (++calls === 3 ? power(node, 'off') && 0 : 0),
    }
    expect(await night({ waves, forMs: 900_000 }, run)).toMatchObject({ verdict: 'Failed', ran: 'dev dev dev' })
    await pass(DAY_MS)
    const rejected = await night({ waves }, run)
    expect(rejected).toMatchObject({
      verdict: 'Failed',
      message: REJECTED,
      ran: '',
      sent: [expect.stringContaining('kobe node approve')],
    })
    expect(await night({ waves, only: 'prod', skipsGate: true }, run)).toMatchObject({ message: REJECTED, ran: '' })
    expect((await approve({ waves }, run)).approved?.setAside).toHaveLength(1)
    expect((await night({ waves }, run)).ran).toBe('prod prod')
    const { decisions = [] } = (await readHistory(api('prod').client()))!
    expect(decisions.map(({ decision }) => decision)).toEqual(['Rejected', 'Lifted'])
  }))

test('dead nodes that are rebuilt after a night has seen them reject the command, and a corrected one begins anew', () =>
  inGate(async ({ night, power, pass, rebuild }) => {
    await night()
    power('worker-1', 'off')
    await pass(300_000)
    expect(await night()).toMatchObject({ verdict: 'Failed', rows: [{ state: 'Unhealthy' }, { state: 'Waiting' }] })
    rebuild('worker-1')
    await pass(DAY_MS)
    expect((await night()).error?.advice.why).toContain('worker-1 got deleted or rebuilt')
    expect((await night({}, { content: 'corrected' })).ran).toBe('dev dev dev')
    expect(await night()).toMatchObject({ message: REJECTED, ran: '' })
  }))

test('no later command passes while the node that caused a rejection is down', () =>
  inGate(async ({ night, power, pass, approve }) => {
    await night()
    power('worker-3', 'off')
    await pass(DAY_MS)
    expect((await night()).message).toEqual(REJECTED)
    const corrected = { content: 'corrected', options: { maxFailed: 1 } }
    await night({}, corrected)
    await pass(DAY_MS)
    expect((await night({}, corrected)).error?.advice.why).toContain('worker-3 caused a rejection')
    await approve({}, corrected)
    expect((await night({}, corrected)).ran).toBe('prod prod')
    expect((await night()).message).toEqual(REJECTED)
  }))

test('an edit of the script does not hide the node that it has killed since the last night', () =>
  inGate(async ({ night, power, pass }) => {
    await night()
    power('worker-3', 'off')
    await pass(DAY_MS)
    const edited = { content: 'with a comment', options: { maxFailed: 1 } }
    await night({}, edited)
    await pass(DAY_MS)
    expect((await night({}, edited)).error?.advice.why).toContain('worker-3 caused a rejection')
  }))

test('a node that dies after a round for which production was not due rejects the command', () =>
  inGate(async ({ night, power, pass }) => {
    const round = { waves: [waveOf(['dev']), waveOf(['prod'])] }
    await night({ ...round, only: 'dev' })
    await pass(2 * DAY_MS)
    await night(round)
    await pass(29 * DAY_MS)
    expect(await night(round)).toMatchObject({ verdict: 'Succeeded', ran: 'dev dev dev' })
    power('worker-3', 'off')
    await pass(2 * DAY_MS)
    expect(await night(round)).toMatchObject({ message: REJECTED, ran: '' })
  }))

test('nodes that are rebuilt while nobody watches void the proof, and the second time a person is told', () =>
  inGate(async ({ night, pass, rebuild }) => {
    await night()
    for (const expected of [
      { ran: 'dev dev', verdict: 'Unfinished' },
      { ran: '', message: 'the proof in dev is void again' },
    ]) {
      for (const name of ['worker-1', 'worker-2']) rebuild(name)
      await pass(DAY_MS)
      expect(await night()).toMatchObject(expected)
    }
  }))

test('a node that has rebooted by itself gets the command again, and the third restart of the bake time rejects it', () =>
  inGate(async ({ night, power, pass, fleet }) => {
    await night()
    for (const expected of [{ ran: 'dev' }, { ran: 'dev' }, { ran: '', message: REJECTED }]) {
      power('worker-2', 'off')
      await fleet.clock.advance(10_000)
      power('worker-2', 'on')
      await pass(DAY_MS)
      expect(await night()).toMatchObject(expected)
    }
  }))

test('a check that has failed and recovered makes the bake time begin anew', () =>
  inGate(async ({ night, pass }) => {
    const checked = (code: number): VirtualRun => ({
      checks: [{ name: 'probe', role: 'Service', command: ['probe'] }],
      answer: async () => code,
    })
    await night({}, checked(0))
    expect((await night({}, checked(1))).verdict).toBe('Failed')
    await pass(DAY_MS)
    expect(await night({}, checked(0))).toMatchObject({ ran: '', rows: [{ state: 'Baking' }, {}] })
    await pass(DAY_MS)
    expect((await night({}, checked(0))).ran).toBe('prod prod')
  }))

const PROBE: VirtualRun = { checks: [{ name: 'probe', role: 'Service', command: ['probe'] }], answer: async () => 0 }
const STRICT = [BAKING[0]!, APPROVING[1]!]

test.each([
  ['dev is missing', [waveOf(['prod'], { needsApproval: true })], PROBE],
  ['dev no longer bakes for 1h', APPROVING, PROBE],
  ['prod no longer needs an approval', BAKING, PROBE],
  ['the cluster that was prod no longer waits for the one that was dev', STRICT.toReversed(), PROBE],
  ['a check of healthyIf or nextIf is missing', STRICT, {}],
])('a round is refused until a person accepts that %s', (why, waves, run) =>
  inGate(async ({ night, approve }) => {
    await night({ waves: STRICT }, PROBE)
    expect(await night({ waves }, run)).toMatchObject({ verdict: 'Refused', ran: '', error: { advice: { why } } })
    expect((await approve({ waves }, run)).approved?.weakenings).toEqual([why])
    expect((await night({ waves }, run)).verdict).not.toBe('Refused')
  }),
)

test('a dead node that only a look has seen rejects the command after it is rebuilt, also for a run without waves', () =>
  inGate(async ({ night, power, pass, approve, rebuild, fleet }) => {
    await night({ waves: STRICT })
    power('worker-1', 'off')
    await pass(300_000)
    await approve({ waves: STRICT, only: 'prod' })
    rebuild('worker-1')
    await pass(DAY_MS)
    expect(await night({ waves: STRICT })).toMatchObject({ message: REJECTED, ran: '' })
    const { error } = await runVirtually(fleet.worlds.get('prod')!, { options: { change: 'os' } })
    expect(error?.message).toBe('a round of os has rejected this command')
  }))

test('a node that is deleted after the process was killed in its turn rejects the command', () =>
  inGate(async ({ night, fleet, api, pass }) => {
    const hanging = Promise.withResolvers<number>()
    const taken: string[] = []
    const command = (node: string) => (taken.push(node) === 3 ? hanging.promise : Promise.resolve(0))
    const options = { change: 'os', scheduled: true, olderThan: '30d', soak: '2s' } as const
    const killed = startRound(fleet, { waves: BAKING, runIn: () => ({ command, options }) })
    while (taken.length < 3) await fleet.clock.advance(1_000)
    killed.life.abort()
    api('dev').delete(NODES, { name: taken[2]! })
    await pass(DAY_MS)
    expect((await night()).error?.advice.why).toContain('got deleted or rebuilt before coming back')
  }))

test('an aborted command stays rejected, and --retry-changed begins at the first wave', () =>
  inGate(async ({ night, pass }) => {
    await night()
    expect((await night({ mode: 'abort' })).sent).toEqual([expect.stringContaining('has aborted its round')])
    await pass(DAY_MS)
    expect(await night()).toMatchObject({ verdict: 'Failed', message: REJECTED, ran: '' })
    expect((await night({ isEdited: true })).ran).toBe('dev dev dev')
    await pass(DAY_MS)
    expect((await night()).ran).toBe('prod prod')
  }))

test('a rejection that cannot be read holds until an approval', () =>
  inGate(async ({ night, pass, api, approve }) => {
    await night()
    api('dev').patch(CONFIG_MAPS, ROUNDS, { data: { 'os.v1.decisions': '{"rejections": [{' } })
    await pass(DAY_MS)
    expect(await night({ isEdited: true })).toMatchObject({ message: REJECTED, ran: '' })
    await approve()
    expect((await night()).ran).toBe('prod prod')
  }))

test('an approval opens one wave for one command, and a node that joins keeps it with the snapshot', () =>
  inGate(async ({ night, pass, approve, rebuild }) => {
    const [round, run] = [{ waves: APPROVING }, { words: ['{round-start}'] }]
    const first = await night(round, run)
    expect(first).toMatchObject({
      verdict: 'Unfinished',
      ran: 'dev dev dev',
      waitsFor: expect.stringContaining('--context prod'),
    })
    expect(first.sent.slice(-2).sort()).toEqual([expect.stringContaining('kobe node approve'), 'heartbeat'])
    expect((await approve(round, run)).error?.message).toBe('the command is not rejected')
    await approve({ ...round, only: 'prod' }, run)
    const edited = { ...run, content: 'edited' }
    const second = await night(round, edited)
    expect(second.ran).toBe('dev dev dev')
    expect((await approve({ ...round, only: 'prod' }, run)).message).toContain('has another script')
    await approve({ ...round, only: 'prod' }, edited)
    await pass(DAY_MS)
    const [start] = second.starts
    expect(start).toMatch(/^\d{8}T\d{6}Z$/)
    expect(await night(round, edited)).toMatchObject({ verdict: 'Succeeded', starts: [start, start] })
    rebuild('worker-1', 'prod', 'worker-9')
    await pass(DAY_MS)
    expect(await night(round, edited)).toMatchObject({ round: 2, ran: 'prod', starts: [start] })
    await pass(31 * DAY_MS)
    const next = await night(round, edited)
    expect([next.ran, next.starts.includes(start)]).toEqual(['dev dev dev', false])
  }))

test('a round that only waits for a stopped cluster ends after one period, so that its neighbour is patched again', () =>
  inGate(async ({ night, pass, fleet }) => {
    const round = { waves: [waveOf(['dev', 'prod'])] }
    fleet.silent.add('prod')
    expect((await night(round)).ran).toBe('dev dev dev')
    await pass(31 * DAY_MS)
    const { verdict, message, ran, sent } = await night(round)
    expect([verdict, ran, sent.includes('heartbeat')]).toEqual(['Blocked', 'dev dev dev', false])
    expect(message).toContain('prod did not get its change')
  }))

test('a round that has ended with a blocked node leaves no run that would refuse another change', () =>
  inGate(async ({ night, api }) => {
    const pod = podsOfApp(api('prod'), 'web').find(({ spec }) => spec.nodeName === 'worker-2')!
    api('prod').patch(PODS, pod.metadata, { metadata: { annotations: { 'karpenter.sh/do-not-disrupt': 'true' } } })
    const options = { change: 'CVE-1', scheduled: false, isAppliedOnce: true }
    const { message } = await night({ waves: [waveOf(['dev']), waveOf(['prod'])], forMs: HOUR_MS / 2 }, { options })
    expect([message, await readRun(api('prod').client())]).toEqual(['nodes lack the change in prod', undefined])
  }))

test('a list that fails and an answer that is lost are tried again, and baking lists no cluster again', () =>
  inGate(async ({ night, api }) => {
    const lists: string[] = []
    const failures = new Set(['list nodes', 'create leases'])
    for (const context of ['dev', 'prod']) {
      const client = api(context).client.bind(api(context))
      api(context).client = (before) => {
        const own = client(before)
        const failOnce = (call: string): void => {
          if (context === 'prod' && failures.delete(call)) throw new KubeError('Unreachable', 'socket hang up')
        }
        return {
          ...own,
          async list(type, options) {
            failOnce(`list ${type.plural}`)
            lists.push(`${context} ${type.plural}`)
            return await own.list(type, options)
          },
          create: (type, ...rest) => own.create(type, ...rest).finally(() => failOnce(`create ${type.plural}`)),
        }
      }
    }
    await night()
    lists.length = 0
    await night({ forMs: HOUR_MS / 2 })
    expect(lists.filter((one) => /dev (pods|nodes)/.test(one))).toEqual(['dev nodes', 'dev pods', 'dev nodes'])
    expect([(await night({ forMs: HOUR_MS * 0.9 })).ran, failures.size]).toEqual(['prod prod', 0])
  }))
