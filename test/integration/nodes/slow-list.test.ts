/** A run waits for a list of pods that takes minutes, as that of a large cluster or over a slow link does. */

import { expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { ZONE_LABEL } from '../../../src/api/node-facts.ts'
import { MAX_NODES } from '../../../src/core/maintain/record/record.ts'
import { inNights } from '../../support/harness/nights-world.ts'
import { inFleet, runRound, waveOf } from '../../support/harness/virtual-round.ts'
import { runVirtually } from '../../support/harness/virtual-run.ts'

const SLOW = { podPageMs: 12_000 }

test.each([
  ['maintain', {}, undefined],
  ['retire', { retirement: { replaces: false, hasCommand: true } }, { names: ['worker-1'] }],
])('%s says that it is listing, and then does its work', (_verb, options, selector) =>
  inNights(async ({ world }) => {
    const [said, ran]: [string[], string[]] = [[], []]
    const command = async (node: string) => ran.push(node) && 0
    const run = { options: { soak: '2s', ...options }, selector, said, command }
    const { phase, message } = await runVirtually({ ...world, ...SLOW }, run)
    expect([phase, ran.length], message).toEqual(['Succeeded', selector ? 1 : 4])
    expect(said).toContain("listing the cluster's nodes and pods: 2 objects so far")
  }),
)

test('a run of too many nodes is refused before it lists any pod', () =>
  inNights(async ({ world }) => {
    const [model] = world.api.all(NODES).filter(({ metadata }) => metadata.name === 'worker-1')
    for (let count = 4; count <= MAX_NODES; count++)
      await world.api
        .client()
        .create(NODES, { ...model!, metadata: { name: `extra-${count}`, labels: { [ZONE_LABEL]: 'west' } } })
    const said: string[] = []
    const { error } = await runVirtually({ ...world, ...SLOW }, { said, command: async () => 0 })
    expect(error).toMatchObject({ kind: 'Refused' })
    expect(JSON.stringify([error, error?.message])).toContain('one run takes at most 2000 nodes, and not 2001')
    expect(error?.advice.why).toContain('--zone west (1997 nodes)')
    expect(said.join()).not.toContain('listing')
  }))

test('a round plans and changes every cluster, although listing one takes longer than an answer may', () => {
  const size = { workers: 2, replicas: 4 }
  return inFleet({ dev: size, prod: size }, async (fleet) => {
    for (const world of fleet.worlds.values()) Object.assign(world, SLOW)
    const ran: string[] = []
    const runIn = (context: string) => ({
      options: { change: 'fix', soak: '2s', isAppliedOnce: true },
      command: async () => ran.push(context) && 0,
    })
    const round = () => runRound(fleet, { waves: [waveOf(['dev']), waveOf(['prod'])], runIn })
    expect([(await round()).verdict, ran]).toEqual(['Succeeded', ['dev', 'dev', 'prod', 'prod']])
    // A cluster whose plan is unknown would count as due, and would begin another round.
    expect(await round()).toMatchObject({ verdict: 'Succeeded', round: undefined })
  })
})
