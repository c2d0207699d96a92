import { expect, test } from 'vitest'
import { aMember } from '../../../../test/support/fixtures/node-builders.ts'
import type { Settings } from '../provider-facts.ts'
import { formerOf } from './former-settings.ts'

const WANTED = { offering: 'huge', rootDiskSizeGB: 50, affinityGroups: ['new'] }
const OLD = { offering: 'small', rootDiskSizeGB: 20, affinityGroups: ['a', 'b'] }

test.each<[string, Settings[], Settings | undefined]>([
  ['a disk has grown', [{ rootDiskSizeGB: 50 }, {}], OLD],
  ['the unchanged disks differ', [{ rootDiskSizeGB: 30 }, {}], OLD],
  ['affinity groups differ in order only', [{}, { affinityGroups: ['b', 'a'] }], OLD],
  ['the unchanged offerings differ', [{ offering: 'medium' }, {}], undefined],
  ['the unchanged affinity groups differ', [{ affinityGroups: [] }, {}], undefined],
])('the way back changes no untouched node if %s', (_case, differences, former) => {
  const machines = differences.map((own) => ({ ...aMember('w1').machine!, settings: { ...OLD, ...own } }))
  expect(formerOf(machines, WANTED)).toEqual(former)
})

test('the way back names an image only if the unchanged machines share it', () => {
  const withImages = (...images: string[]) => images.map((image) => ({ settings: { image } }))
  expect(formerOf(withImages('v1', 'v3'), { image: 'v3' })).toEqual({ image: 'v1' })
  expect(formerOf(withImages('v1', 'v2'), { image: 'v3' })).toBeUndefined()
})
