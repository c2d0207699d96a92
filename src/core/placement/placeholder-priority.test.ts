import { expect, test } from 'vitest'
import { placementNode, placementPod, schedulingFacts } from '../../../test/support/fixtures/placement.ts'
import { placePods } from './place-pods.ts'
import { placeholderClass } from './placeholder-priority.ts'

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
