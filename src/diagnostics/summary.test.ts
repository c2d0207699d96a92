import { expect, test } from 'vitest'
import { summarize } from './summary.ts'

const metadata = { namespace: 'shop', name: 'a' }
const notReady = [{ type: 'Ready', status: 'False', reason: 'NoDisk', message: 'two\nlines' }]

test.each([
  ['widgets.io', { status: { phase: 'Stuck' } }, 'Stuck'],
  ['widgets.io', { status: { phase: 'Running', conditions: notReady } }, 'Ready=False: NoDisk: two lines'],
  ['widgets.io', { status: { phase: 'Humming', conditions: [{ type: 'Ready', status: 'True' }] } }, undefined],
  ['widgets.io', { status: { phase: 7, conditions: [null, { type: {} }] } }, undefined],
  ['widgets.io', { metadata: { ...metadata, deletionTimestamp: 'x', finalizers: ['f'] } }, 'its deletion waits for f'],
  ['pods', { status: { phase: 'Succeeded', conditions: notReady } }, undefined],
  [
    'pods',
    { status: { containerStatuses: [{ name: 'c', state: { waiting: { reason: 'ErrImagePull' } } }] } },
    'container c: ErrImagePull',
  ],
  ['statefulsets', { spec: { replicas: 2 }, status: {} }, '0 of 2 ready'],
])('%s %j', (kind, object, why) => {
  expect(summarize({ resources: { [kind]: [{ metadata, ...object }] } })).toEqual(
    why ? [`not ready: ${kind} shop/a: ${why}`] : [],
  )
})

test('it stays short, and ends with the newest warning', () => {
  const events = [9, 1, 2, 3, 4, 5].map((n) => ({ type: 'Warning', message: `${n}`, lastTimestamp: `202${n}-01-01` }))
  const pods = Array(30).fill({ metadata, status: { phase: 'Pending' } })
  expect(summarize({ resources: { events, pods } }).slice(10)).toEqual([
    'not ready: 20 more',
    ...[2, 3, 4, 5, 9].map((n) => `warning: ${n}`),
  ])
})
