/** What one night of a schedule leaves for the next. */

import { expect, test } from 'vitest'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { inNights, type Nights } from '../../support/harness/nights-world.ts'
import { deployment } from '../../support/safeguards/hazard.ts'

test('another node goes first after the first has failed, if --max-failed has room', () =>
  inNights(async ({ failing, night }) => {
    failing.add('worker-1')
    expect((await night()).ran).toEqual(['worker-1'])
    expect((await night()).ran).toEqual(['worker-1'])
    const { ran, exit } = await night({ options: { maxFailed: 1 } })
    expect([ran.slice(0, 3).sort(), ran.slice(3), exit]).toEqual([
      ['worker-2', 'worker-3', 'worker-4'],
      ['worker-1'],
      'Failed',
    ])
  }))

test.for([1, 2, 3])(
  'with --max-failed %i, no third node gets a command that has failed on two first ones',
  (maxFailed) =>
    inNights(async ({ cell, failing, night }) => {
      for (const node of cell.chosen) failing.add(node)
      const reached = new Set<string>()
      for (let index = 0; index < 5; index++) {
        const { ran, last } = await night({ options: { maxFailed } })
        for (const node of ran) reached.add(node)
        expect(last.event).toBe('Failed')
      }
      expect(reached.size).toBe(2)
      failing.clear()
      const { ran, exit } = await night({ options: { maxFailed } })
      expect([ran.toSorted(), exit]).toEqual([cell.chosen, 'Ok'])
    }),
)

const WITH_JOB = { apps: [deployment('web', 4), deployment('job', 1, { homes: [4] })] }
const SHORT_NIGHT = { windows: [{ start: '03:00', end: '03:10' }], options: { jobTimeout: '30h' } }

function labelJob({ cell }: Nights, metadata = {}): void {
  const labels = { 'kobe.kunobi.ninja/drain': 'wait-completed' }
  for (const pod of cell.pods('job')) cell.api.patch(PODS, pod.metadata, { metadata: { labels, ...metadata } })
}

test('--job-timeout counts from the first night that has waited for the pod', () =>
  inNights(async (nights) => {
    labelJob(nights)
    const ran = []
    for (let index = 0; index < 3; index++) ran.push((await nights.night(SHORT_NIGHT)).ran.toSorted())
    expect(ran).toEqual([['worker-1', 'worker-2', 'worker-3'], [], ['worker-4']])
  }, WITH_JOB))

test('a job that begins between two nights gets the whole timeout', () =>
  inNights(async (nights) => {
    const { cell } = nights
    labelJob(nights)
    await nights.night(SHORT_NIGHT)
    await nights.night(SHORT_NIGHT)
    cell.onAdmission((pod) => pod.metadata.labels.app === 'job' && Object.assign(pod.spec, { nodeName: 'worker-4' }))
    cell.api.delete(PODS, cell.pods('job')[0].metadata)
    await cell.clock.advance(60_000)
    labelJob(nights)
    const ran = []
    for (let index = 0; index < 3; index++) ran.push((await nights.night(SHORT_NIGHT)).ran)
    expect(ran).toEqual([[], [], ['worker-4']])
  }, WITH_JOB))

test('a new run tries the node that the last one has left unproven, before it gives the command to another', () =>
  inNights(async ({ cell, night }) => {
    const annotations = { [NODE_ANNOTATIONS.noImage]: 'true' }
    async function command(node: string): Promise<number> {
      cell.patchNode(node, { metadata: { annotations } })
      return 0
    }
    expect((await night({ command, selector: { names: ['worker-1'] } })).last.message).toContain('Not proven')
    const second = await night()
    expect([second.ran, second.last.message]).toEqual([[], expect.stringContaining('Suspect: worker-1')])
    const third = await night()
    expect([third.ran, third.message]).toEqual([[], expect.stringContaining('has probably broken worker-1')])
  }))
