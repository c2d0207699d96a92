import { expect, test } from 'vitest'
import { placementNode, placementPod, schedulingFacts } from '../../../test/support/fixtures/placement.ts'
import { placePods } from './place-pods.ts'
import { placeholderClass } from './placeholder-priority.ts'
import { victimsOfPod } from './preemption.ts'

const aClass = (name: string, value: number, more: object = {}) => ({ metadata: { name, uid: name }, value, ...more })
const STANDARD = aClass('standard', 1000, { globalDefault: true })
const LOW = aClass('low', 100)
const POLITE = aClass('polite', 5000, { preemptionPolicy: 'Never' })
const SPARE = aClass('spare', -100)

test.each([
  ['no default class', [LOW], undefined],
  ['a default class that never preempts', [{ ...STANDARD, preemptionPolicy: 'Never' }, LOW], undefined],
  ['a lower class', [STANDARD, LOW, SPARE], 'low'],
  ['a class that never preempts', [STANDARD, LOW, POLITE], 'polite'],
])('the class of placeholders in a cluster with %s', (_, priorityClasses, expected) => {
  expect(placeholderClass(schedulingFacts({ priorityClasses }))?.metadata.name).toBe(expected)
})

test.each([
  ['no room is made if every class would preempt it', [STANDARD, LOW], false],
  ['no room is made if the classes cannot be listed', undefined, false],
  ['room is made with a class that never preempts', [STANDARD, POLITE], true],
])('beside a pod that is older than the default class, %s', (_, priorityClasses, getsRoom) => {
  const pods = [placementPod('api', 'n1', { cpu: '3', priority: 1000 }), placementPod('queue', 'n2', { cpu: '3' })]
  const facts = schedulingFacts({ nodes: [placementNode('n1'), placementNode('n2')], pods, priorityClasses })
  const [api] = placePods(facts, { leaving: ['n1'], getsRoom: () => true })
  expect([api?.needsRoom !== undefined, api?.noPlaceholder === 'Preempts']).toEqual([getsRoom, !getsRoom])
  expect(api?.preemption?.victims).toEqual(getsRoom ? undefined : [pods[1]])
})

const SYSTEM = aClass('system-cluster-critical', 2_000_000_000)

function besideNegativePriority(hasBudget: boolean, priorityClasses: ReturnType<typeof aClass>[]) {
  const queue = placementPod('queue', 'n2', { cpu: '3', priority: -5, labels: { app: 'queue' } })
  const pods = [placementPod('api', 'n1', { cpu: '3' }), queue]
  const budget = {
    metadata: { name: 'queue', namespace: queue.metadata.namespace!, uid: 'budget' },
    spec: { selector: { matchLabels: { app: 'queue' } } },
  }
  const nodes = [placementNode('n1'), placementNode('n2')]
  return schedulingFacts({ nodes, pods, priorityClasses, budgets: hasBudget ? [budget] : [] })
}

test.each([
  ['and a budget, no room is made if a placeholder would preempt it', true, [SYSTEM], [undefined, 'Preempts']],
  ['and a budget, placeholders get a class that never preempts', true, [SYSTEM, POLITE], ['polite', undefined]],
  ['and no budget, placeholders may take its place', false, [SYSTEM, POLITE], [undefined, undefined]],
])('beside a pod with a negative priority %s', (_, hasBudget, classes, expected) => {
  const facts = besideNegativePriority(hasBudget, classes)
  const [api] = placePods(facts, { leaving: ['n1'], getsRoom: () => true })
  expect([placeholderClass(facts)?.metadata.name, api?.noPlaceholder]).toEqual(expected)
})

test.each([
  [true, ['queue']],
  [false, []],
])('a moved pod of priority 0 has a victim of negative priority only if that has a budget: %s', (hasBudget, names) => {
  const facts = besideNegativePriority(hasBudget, [])
  expect(victimsOfPod(facts, facts.pods[0]!, ['n1']).map(({ metadata }) => metadata.name)).toEqual(names)
})
