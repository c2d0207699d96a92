/** A rotation has grown a group from two to three, and an autoscaler adds a machine of its own. */
import { expect, test } from 'vitest'
import { MINUTE, T0 } from '../../../../test/support/fixtures/builders.ts'
import { aMember, CAN_RESTART, type HeldOptions, heldNodes } from '../../../../test/support/fixtures/node-builders.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { workOf } from '../batches/pick-batch.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import type { ClusterNode } from '../model.ts'
import { describeLedger } from '../state/ledger.ts'
import { runFacts } from '../state/run-facts.ts'
import { pickReplacements } from './claim-replacements.ts'

const startedAt = formatTimestamp(T0 - 2 * MINUTE)
const worker = (name: string, ageMs: number) =>
  aMember(name, { machine: { settings: { offering: 'v2', image: 'b' }, createdAt: T0 - ageMs } })
const [w1, w2] = ['w1', 'w2'].map((name) => worker(name, 60 * MINUTE))
const ours = worker('ours', MINUTE)
const theirs = worker('theirs', 1_000)

function nextStatus(
  members: readonly ClusterNode[],
  lock: NonNullable<HeldOptions['lock']> = {},
  accepted: string[] = [],
) {
  const over = {
    acceptedTerminations: new Set(accepted),
    capabilities: { ...CAN_RESTART, restart: false, replace: true, scalingGroups: true },
    scalingGroups: [{ name: 'worker', size: members.length, settings: { offering: 'v2', image: 'b' } }],
  }
  const held = heldNodes(members, { operation: { strategy: 'Replace' }, lock, over })
  const status = { ...held.cluster.status, surges: [{ group: 'worker', size: 2, peak: 3, startedAt }] }
  const observed = { ...held, cluster: { ...held.cluster, status } }
  const facts = runFacts(observed, status.operation!, T0)
  return {
    stored: planNodeOperation(observed, T0).actions.find((action) => action.kind === 'SetCluster')?.status,
    removed: pickReplacements(facts, workOf(facts))?.members.map(({ name }) => name),
    named: describeLedger(observed),
  }
}

test('once the old machine is terminated, the added one is not taken for surge', () => {
  const nodes = [{ name: 'w2', machineId: 'w2', terminateRequestedAt: startedAt }]
  const lock = { batch: { group: 'worker', startedAt, drainStartedAt: startedAt, surge: true, nodes } }
  expect(nextStatus([w1!, ours, theirs], lock).stored?.surges).toMatchObject([
    { size: 2, peak: 3, grownByOthers: true },
  ])
  const { stored } = nextStatus([w1!, ours, theirs], lock, ['w2'])
  expect([stored?.operation?.done, stored?.surges]).toEqual([1, undefined])
})

test("surge that is left over is removed only if no new machine can be the autoscaler's", () => {
  expect(nextStatus([w1!, w2!, ours]).removed).toEqual(['ours'])
  expect(nextStatus([w1!, w2!, ours, theirs])).toMatchObject({
    removed: undefined,
    named: [expect.stringMatching(/cannot tell .*: ours, theirs/)],
  })
})
