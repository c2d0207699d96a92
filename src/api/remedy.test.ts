import { expect, test } from 'vitest'
import { withoutCodes } from './causes.ts'
import { type RemedySubject, remedyOf, remedyText } from './remedy.ts'

const failed = (more: Partial<RemedySubject>): RemedySubject => ({
  cluster: 'prod',
  type: 'Rollout',
  phase: 'Failed',
  reason: 'DrainFailed',
  ...more,
})

test.for<[Partial<RemedySubject>, string | undefined]>([
  [{}, 'kobe node rollout prod --resume'],
  [{ selector: { names: ['a'] } }, 'kobe node rollout prod --resume'],
  [
    { strategy: 'Replace', groups: ['gpu'], selector: { zones: ['a'], matchLabels: { disk: 'ssd' } } },
    'kobe node rotate prod --group gpu --zone a --label disk=ssd',
  ],
  [
    { strategy: 'Replace', selector: { names: Array.from({ length: 50 }, (_, n) => `worker-${n}`) } },
    'kobe node rotate prod <the same selection of nodes>',
  ],
  [{ type: 'Upgrade', strategy: 'Replace', version: 'v1.37.0' }, 'kobe cluster upgrade prod --to v1.37.0'],
  [{ type: 'Scale', group: 'gpu', size: 3 }, 'kobe cluster scale prod --group gpu --size 3'],
  [{ strategy: 'Replace', maxUnavailable: 1, maxSurge: 0 }, 'kobe node rotate prod --max-unavailable 1 --max-surge 0'],
  [{ type: 'Scale' }, 'kobe cluster show prod'],
  [{ type: 'Stop' }, 'kobe cluster stop prod'],
  [{ phase: 'Frozen' }, 'kobe node unfreeze prod'],
  [{ phase: 'Frozen', cancelRequested: true }, undefined],
  [{ refused: true }, undefined],
  [{ phase: 'Succeeded' }, undefined],
])('after %j, the command is %s', ([operation, command]) => {
  expect(remedyOf(failed(operation))?.command).toBe(command)
})

test('the way back keeps the limit that the user chose', () => {
  const result = { formerSettings: [{ group: 'workers', offering: 'small' }] }
  expect(remedyOf(failed({ maxUnavailable: '10%', result }))?.waysBack).toEqual([
    'kobe node rollout prod --group workers --offering small --max-unavailable 10%',
  ])
})

test('a remedy says what to repair, and then what to run', () => {
  expect(remedyText(failed({}))).toBe(
    'remove what keeps the pods on the node, then run `kobe node rollout prod --resume`',
  )
})

test.each([
  ['NodeDown', /^bring back the node that is down/],
  ['VolumeAttached', /why the volume does not detach/],
  ['ServerError', /often a webhook that is down/],
  ['FromALaterRelease', /^remove what keeps the pods on the node/],
])('the remedy of a drain that has failed or frozen for %s fits that cause', (obstacle, remedy) => {
  expect(remedyText(failed({ result: { obstacle } }))).toMatch(remedy)
  expect(remedyText(failed({ phase: 'Frozen', hold: { obstacle } }))).toMatch(remedy)
})

test('the reason code goes only where it begins a sentence', () => {
  expect(withoutCodes('Suspect: w1. NodeSuspect: pods fail')).toBe('Suspect: w1. pods fail')
  expect(withoutCodes('the hook said NoRoom: full')).toBe('the hook said NoRoom: full')
})
