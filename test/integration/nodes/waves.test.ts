/** The rules of a round that the generated campaigns do not reach, on the virtual clock. */

import { expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { isReady, podsOfApp } from '../../explore/clusters/api-server.ts'
import { leftoversIn } from '../../support/harness/maintain-world.ts'
import {
  type ClusterSize,
  type Fleet,
  inFleet,
  runRound,
  type VirtualRound,
  waveOf,
} from '../../support/harness/virtual-round.ts'
import type { VirtualRun } from '../../support/harness/virtual-run.ts'

const SMALL = { workers: 2, replicas: 4 }
const HOUR_MS = 3_600_000
const BAKING = [waveOf(['dev'], { bakeMs: HOUR_MS }), waveOf(['prod'])]

function roundsIn(fleet: Fleet) {
  return async (round: Partial<VirtualRound> = {}, run: VirtualRun = {}) => {
    const ran: string[] = []
    const sent: string[] = []
    const runIn = (context: string): VirtualRun => ({
      command: async (node) => ran.push(`${context}/${node}`) && 0,
      receivers: [
        { name: 'heartbeat', type: 'webhook', isHeartbeat: true },
        { name: 'pager', type: 'pagerDuty' },
      ],
      post: (name, body) => sent.push(`${name} ${body.event ?? body.event_action}`) && 200,
      ...run,
      options: { change: 'fix', soak: '2s', nodeTimeout: '2m', isAppliedOnce: true, ...run.options },
    })
    const outcome = await runRound(fleet, { waves: [waveOf(['dev']), waveOf(['prod'])], runIn, ...round })
    return { ...outcome, ran, sent }
  }
}

const inRounds = (act: (round: ReturnType<typeof roundsIn>, fleet: Fleet) => Promise<void>, dev: ClusterSize = SMALL) =>
  inFleet({ dev, prod: SMALL }, (fleet) => act(roundsIn(fleet), fleet))

/** Makes a node lack the change, as a rebuilt one does. */
const forget = ({ worlds }: Fleet, context: string, name: string) =>
  worlds
    .get(context)!
    .api.patch(
      NODES,
      { name },
      { metadata: { annotations: { [Annotation.receipts]: null, [Annotation.lastMaintenance]: null } } },
    )

test('a cluster in which no pod can move stops the round, unless its wave needs no proof', () =>
  inRounds(
    async (round) => {
      const { error, ran } = await round()
      expect([error?.kind, error?.advice.fix]).toEqual([
        'Failed',
        expect.stringContaining('`requireProof: false` for wave 1'),
      ])
      expect(ran).toEqual(['dev/worker-1', 'dev/worker-2'])
      const { verdict, ran: later } = await round({
        waves: [waveOf(['dev'], { requireProof: false }), waveOf(['prod'])],
      })
      expect([verdict, later]).toEqual(['Succeeded', ['prod/worker-1', 'prod/worker-2']])
    },
    { workers: 2, replicas: 0 },
  ))

test('a recurring change that is due only in production is first repeated on one node of dev', () =>
  inRounds(async (round, fleet) => {
    const options = { isAppliedOnce: false, olderThan: '30d' }
    await round({}, { options })
    forget(fleet, 'prod', 'worker-2')
    const { api } = fleet.worlds.get('dev')!
    const ready: number[] = []
    api.listeners.push(() => ready.push(podsOfApp(api, 'web').filter(isReady).length))
    const { verdict, ran, rows, round: number } = await round({}, { options })
    expect([Math.min(...ready) > 0, await leftoversIn(api.client())]).toEqual([true, []])
    expect([verdict, number, ran]).toEqual(['Succeeded', 2, [expect.stringMatching(/^dev/), 'prod/worker-2']])
    expect(rows[0]?.provenAt).toBeDefined()
  }))

test('a bad command that is repeated on one node of dev costs one pod, and reaches no other node', () =>
  inRounds(
    async (round, fleet) => {
      const options = { isAppliedOnce: false, olderThan: '30d' }
      const { api } = fleet.worlds.get('dev')!
      await round({}, { options })
      forget(fleet, 'prod', 'worker-2')
      const broken: string[] = []
      async function command(name: string): Promise<number> {
        api.patch(NODES, { name }, { metadata: { annotations: { [NODE_ANNOTATIONS.noImage]: 'true' } } })
        return broken.push(name) && 0
      }
      const { error, runError } = await round({}, { options, command })
      expect(error?.message).toContain('is rejected')
      const cordoned = api.all(NODES).flatMap(({ metadata, spec }) => (spec.unschedulable ? metadata.name : []))
      expect([runError?.advice.why, broken.length, cordoned]).toEqual([
        expect.stringContaining('1 moved pod does not run'),
        1,
        broken,
      ])
    },
    { workers: 4, replicas: 8 },
  ))

test('a change that is applied once keeps the proof and the bake time of dev, unless its command is new', () =>
  inRounds(async (round, fleet) => {
    const waves = [waveOf(['dev'], { bakeMs: 300_000 }), waveOf(['prod'])]
    await round({ waves })
    forget(fleet, 'prod', 'worker-2')
    expect((await round({ waves, forMs: 100_000 })).ran).toEqual(['prod/worker-2'])
    forget(fleet, 'prod', 'worker-2')
    expect(await round({ waves }, { script: 'edited' })).toMatchObject({ verdict: 'Refused', ran: [] })
    const { ran } = await round({ waves, forMs: 200_000, isEdited: true }, { script: 'edited' })
    expect(ran).toEqual(['dev/worker-1', 'dev/worker-2'])
  }))

test('a night that only waits for a bake time calls the heartbeat, and the next one says what nobody has watched', () =>
  inRounds(async (round, fleet) => {
    await round({ waves: BAKING, forMs: 120_000 })
    const waiting = await round({ waves: BAKING, forMs: 30_000 })
    expect([waiting.verdict, [...new Set(waiting.sent)].toSorted(), waiting.rows[0]?.state]).toEqual([
      'Unfinished',
      ['heartbeat Unfinished', 'pager resolve'],
      'Baking',
    ])
    await fleet.clock.advance(HOUR_MS)
    forget(fleet, 'dev', 'worker-1')
    const { verdict, unwatched, ran } = await round({ waves: BAKING })
    expect([verdict, unwatched, ran]).toEqual([
      'Succeeded',
      expect.stringContaining('Nobody has watched dev'),
      ['prod/worker-1', 'prod/worker-2'],
    ])
  }))

test('a cluster that does not answer holds no earlier wave, and pages', () =>
  inRounds(async (round, fleet) => {
    fleet.silent.add('prod')
    const { error, ran, sent, rows } = await round()
    expect([error?.kind, ran.length, sent.at(-1), rows[1]?.state]).toEqual(['Lost', 2, 'pager trigger', 'Unreachable'])
    expect(rows[1]?.why).toBe('connect ETIMEDOUT')
  }))

test('a blocked node holds no later wave, but the round names it and does not succeed', () =>
  inRounds(
    async (round, { worlds }) => {
      const { api } = worlds.get('dev')!
      const pod = podsOfApp(api, 'web').find(({ spec }) => spec.nodeName === 'worker-3')!
      api.patch(PODS, pod.metadata, { metadata: { annotations: { 'karpenter.sh/do-not-disrupt': 'true' } } })
      const { error, ran, sent } = await round()
      expect([error?.message, error?.advice.why]).toEqual([
        'nodes lack the change in dev',
        expect.stringContaining('worker-3'),
      ])
      expect([
        ran.filter((one) => one.startsWith('prod')).length,
        sent.some((one) => one.startsWith('heartbeat')),
      ]).toEqual([2, false])
    },
    { workers: 3, replicas: 6 },
  ))

const UNPROVEN = [waveOf(['dev'], { requireProof: false }), waveOf(['prod'])]

test('a wave that needs no proof still needs one node with the command', () =>
  inRounds(async (round, fleet) => {
    const options = { isAppliedOnce: false, olderThan: '30d' }
    await round({ waves: UNPROVEN }, { options })
    forget(fleet, 'prod', 'worker-2')
    const skipping = await round(
      { waves: UNPROVEN, only: 'dev' },
      { options: { ...options, skip: ['worker-1', 'worker-2'] } },
    )
    expect([skipping.error?.message, skipping.ran]).toEqual(['the command has succeeded on no node in dev', []])
    expect((await round({ waves: UNPROVEN }, { options })).ran).toEqual([
      expect.stringMatching(/^dev/),
      'prod/worker-2',
    ])
  }))

test('a cluster cannot be taken out of an unfinished round, and a line for one cluster hides no failure', () =>
  inFleet({ dev: SMALL, staging: SMALL, prod: SMALL }, async (fleet) => {
    const round = roundsIn(fleet)
    const waves = ['dev', 'staging', 'prod'].map((context) => waveOf([context]))
    let calls = 0
    await round({ waves }, { command: async () => Number(++calls > 2) })
    const without = await round({ waves: waves.toSpliced(1, 1) })
    expect([without.error?.advice.why, without.ran]).toEqual(['staging is missing', []])
    const { verdict, sent } = await round({ waves, only: 'dev' })
    expect([verdict, sent.filter((one) => one.startsWith('heartbeat'))]).toEqual(['Succeeded', []])
  }))
