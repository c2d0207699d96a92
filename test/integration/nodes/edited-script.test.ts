/** The content of a script is part of its command, in one cluster and in a round. */

import { expect, test } from 'vitest'
import { NODES } from '../../../src/api/builtin/node.ts'
import { standingsOf } from '../../../src/core/maintain/receipts/change-standing.ts'
import { inNights } from '../../support/harness/nights-world.ts'
import { inFleet, runRound, type VirtualRound, waveOf } from '../../support/harness/virtual-round.ts'
import { abortVirtually, type VirtualRun } from '../../support/harness/virtual-run.ts'

const options = { change: 'CVE-1', isAppliedOnce: true, soak: '2s' }
const ALL = ['worker-1', 'worker-2', 'worker-3', 'worker-4']

test.each([{ content: 'corrected' }, { script: 'other' }])(
  'a finished change is refused with %j, until it is retried',
  (edit) =>
    inNights(async ({ run }) => {
      await run({ options })
      const { exit, ran, error } = await run({ options, ...edit })
      expect([exit, ran, error.advice.fix]).toEqual(['Refused', [], expect.stringContaining('--retry-changed')])
      expect((await run({ options, ...edit, retriesChanged: true })).ran.sort()).toEqual(ALL)
      expect(await run({ options, ...edit })).toMatchObject({ exit: 'Ok', ran: [] })
    }),
)

test('a node on which a retry has failed still lacks the change after an abort and an uncordon', () =>
  inNights(async ({ world, cell, run, failing }) => {
    await run({ options })
    failing.add('worker-1')
    await run({ options, retriesChanged: true, selector: { names: ['worker-1'] } })
    await abortVirtually(world, 'maintain')
    cell.patchNode('worker-1', { spec: { unschedulable: null } })
    failing.clear()
    expect((await run({ options })).ran).toEqual(['worker-1'])
  }))

test('the nodes that have had only the former script lack the change', () =>
  inNights(async ({ world, run }) => {
    await run({ options })
    await run({ options, content: 'corrected', retriesChanged: true, selector: { names: ['worker-1'] } })
    const question = { change: 'CVE-1', selection: { selector: { names: ALL.slice(1, 3) } }, since: undefined }
    const standings = standingsOf(world.api.all(NODES), { ...question, unfinished: [], now: world.clock.now() })
    expect(standings.map(({ state, outcome }) => `${state} ${outcome}`)).toEqual(Array(2).fill('Overdue Outdated'))
  }))

test('no node begins once the script is edited, and the same line gives every node the new one', () =>
  inNights(async ({ cell, run, cordoned }) => {
    const ran: string[] = []
    // The edit comes while the third node is being drained.
    let isEdited = false
    function editedScript(): string | undefined {
      isEdited ||= cell.node('worker-3').spec.unschedulable === true
      return isEdited ? 'patch' : undefined
    }
    const { exit, error } = await run({ options, editedScript, command: async (node) => ran.push(node) && 0 })
    expect([exit, error.message, ran, cordoned()]).toEqual([
      'Failed',
      expect.stringContaining('patch has changed'),
      ALL.slice(0, 2),
      [],
    ])
    const next = await run({ options, content: 'edited' })
    expect([next.exit, next.ran.sort()]).toEqual(['Ok', ALL])
  }))

test('a digest without the script makes no node due, and counts as the script that came next', () =>
  inNights(async ({ run, failing }) => {
    failing.add('worker-3')
    await run({ options, content: null })
    expect((await run({ options })).ran).toEqual(['worker-3'])
    failing.clear()
    expect((await run({ options, content: 'edited' })).ran.sort()).toEqual(ALL)
  }))

function inRounds(
  act: (round: (run: VirtualRun, more?: Partial<VirtualRound>) => Promise<unknown[]>) => Promise<void>,
) {
  const size = { workers: 2, replicas: 4 }
  return inFleet({ dev: size, prod: size }, (fleet) =>
    act(async (run, more) => {
      const ran: string[] = []
      const runIn = (context: string) => ({ options, command: async () => ran.push(context) && 0, ...run })
      const { verdict } = await runRound(fleet, {
        waves: [waveOf(['dev'], { bakeMs: 200_000 }), waveOf(['prod'])],
        runIn,
        ...more,
      })
      return [verdict, ran.join(' ')]
    }),
  )
}

test('a script that is edited during the bake time passes dev again, and so does one of a finished round', () =>
  inRounds(async (round) => {
    expect(await round({}, { forMs: 150_000 })).toEqual(['Unfinished', 'dev dev'])
    expect(await round({ editedScript: () => 'patch' })).toEqual(['Failed', ''])
    expect(await round({ content: 'edited' })).toEqual(['Succeeded', 'dev dev prod prod'])
    expect(await round({ content: 'again' })).toEqual(['Refused', ''])
    expect(await round({ content: 'again' }, { isEdited: true })).toEqual(['Succeeded', 'dev dev prod prod'])
  }))

test('a round whose digest has no script goes on where it was', () =>
  inRounds(async (round) => {
    await round({ content: null }, { forMs: 150_000 })
    expect(await round({})).toEqual(['Succeeded', 'prod prod'])
    expect(await round({})).toEqual(['Succeeded', ''])
  }))
