import { expect, test } from 'vitest'
import { T0 } from '../../../../test/support/fixtures/builders.ts'
import { aMember, CAN_RESTART, heldNodes } from '../../../../test/support/fixtures/node-builders.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import type { ObstacleFacts, ProviderObstacle } from '../provider-facts.ts'

const TAINTED = { labels: { [Label.rotation]: 'old' }, taints: [{ key: Label.rotation, effect: 'PreferNoSchedule' }] }
const providerData = { networks: 'net' }
const OLD = ['w1', 'w2', 'w3'].map((name) => ({
  ...aMember(name, { machine: { providerData }, node: TAINTED }),
  workload: { longJobs: [], tier: 0, stateful: false },
}))

function betweenBatches(facts: ObstacleFacts, maxSurge = 1) {
  const over = { ...facts, capabilities: { ...CAN_RESTART, replace: true } }
  const plan = planNodeOperation(heldNodes(OLD, { operation: { strategy: 'Replace', maxSurge }, over }), T0)
  const stored = plan.actions.find((action) => action.kind === 'SetCluster')?.status
  return { stored, message: plan.status.message, claims: stored?.operation?.batch !== undefined }
}

const having = (more: Partial<ProviderObstacle>): ObstacleFacts => ({
  obstacles: [{ group: 'worker', message: 'it is wrong', fix: 'change it', blocks: true, ...more }],
})

test.each<[string, ObstacleFacts, string]>([
  ['an obstacle', having({}), 'it is wrong: change it'],
  ['an obstacle to the next machine', having({ machineIds: [OLD[0]!.machine!.id] }), 'it is wrong'],
  ['an obstacle to shrinking, with surge', having({ when: 'Shrinking' }), 'it is wrong'],
  ['a provider that cannot tell', { obstaclesError: 'no answer' }, 'no answer'],
])('%s holds the next batch, and the status says why', (_, facts, words) => {
  expect(betweenBatches(facts)).toMatchObject({ claims: false, message: expect.stringContaining(words) })
})

test.each<[string, ObstacleFacts]>([
  ['a warning', having({ blocks: false })],
  ['an obstacle in another group', having({ group: 'control' })],
  ['an obstacle to another machine', having({ machineIds: ['other'] })],
  ['an obstacle to shrinking, without surge', having({ when: 'Shrinking' })],
])('%s holds nothing', (_, facts) => {
  expect(betweenBatches(facts, 0).claims).toBe(true)
})

test('what the provider copies from a machine is stored before that machine is touched', () => {
  expect(betweenBatches({}, 0).stored?.replacements).toMatchObject([{ replaces: 'w1', providerData }])
})
