import { expect, test } from 'vitest'
import { schedulingFacts } from '../../../../../test/support/fixtures/placement.ts'
import { quotaRefusal } from './quotas.ts'

const metadata = { name: 'team', namespace: 'default', uid: 'team' }
const pod = { metadata, spec: { containers: [{ resources: { requests: { cpu: '1' } } }] } }
const quota = (key: string, used: string, spec = {}) => ({
  quotas: [{ metadata, spec, status: { hard: { [key]: '2' }, used: { [key]: used } } }],
})
const limitRanges = [{ metadata, spec: { limits: [{ type: 'Container', default: { cpu: '1' } }] } }]

test.each([
  ['is full', quota('requests.cpu', '2'), 'admitted'],
  ['is overdrawn', quota('requests.cpu', '2500m'), 'overdrawn (requests.cpu: 2500m of 2)'],
  ['is overdrawn in pods', quota('count/pods', '3'), 'overdrawn'],
  ['is overdrawn in what the pod does not use', quota('requests.nvidia.com/gpu', '3'), 'admitted'],
  ['is overdrawn for other pods', quota('pods', '3', { scopes: ['BestEffort'] }), 'admitted'],
  ['demands a limit', quota('limits.cpu', '0'), 'requires limits.cpu'],
  ['demands a limit that has a default', { ...quota('limits.cpu', '0'), limitRanges }, 'admitted'],
  ['demands a limit whose default cannot be read', { ...quota('limits.cpu', '0'), limitRanges: undefined }, 'admitted'],
])('a successor under a quota that %s', (_title, objects, answer) => {
  expect(quotaRefusal(schedulingFacts({ limitRanges: [], ...objects }), pod) ?? 'admitted').toContain(answer)
})
