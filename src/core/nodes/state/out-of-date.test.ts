import { describe, expect, it } from 'vitest'
import { aMember } from '../../../../test/support/fixtures/node-builders.ts'
import type { Settings } from '../provider-facts.ts'
import { changesOf, outOfDate, restorable } from './out-of-date.ts'

const machine = (settings: Settings) => aMember('w1', { machine: { settings } }).machine!

const has: Settings = { offering: 'v1', rootDiskSizeGB: 40, affinityGroups: ['a', 'b'], image: 'i1' }

describe('out of date', () => {
  it.each<[string, Settings, Settings, string[]]>([
    ['another offering', has, { offering: 'v2' }, ['offering v1, wanted v2']],
    ['a smaller disk', has, { rootDiskSizeGB: 50 }, ['root disk of 40 GB, wanted 50 GB']],
    ['a larger disk is fine', has, { rootDiskSizeGB: 30 }, []],
    ['other affinity groups', has, { affinityGroups: ['a'] }, ['affinity groups a, b, wanted a']],
    ['affinity groups in another order are the same', has, { affinityGroups: ['b', 'a'] }, []],
    ['a group twice is once', has, { affinityGroups: ['b', 'a', 'a'] }, []],
    ['no affinity groups wanted at all', has, { affinityGroups: [] }, ['affinity groups a, b, wanted none']],
    ['no recorded affinity groups leave those of the machine', has, { offering: 'v1' }, []],
    ['what the provider does not know is not compared', {}, { offering: 'v2', rootDiskSizeGB: 50 }, []],
    ['images are not compared', has, { image: 'i2' }, []],
    [
      'everything at once, every reason',
      has,
      { offering: 'v2', rootDiskSizeGB: 50, affinityGroups: [] },
      ['offering v1, wanted v2', 'root disk of 40 GB, wanted 50 GB', 'affinity groups a, b, wanted none'],
    ],
  ])('%s', (_name, settings, wanted, reasons) => {
    expect(outOfDate(machine(settings), wanted)).toEqual(reasons)
  })

  it('dedication groups are not among the groups that are compared', () => {
    const dedicated = { ...machine(has), dedicationGroups: ['dedicated'] }
    expect(outOfDate(dedicated, { affinityGroups: ['a', 'b'] })).toEqual([])
  })
})

describe('what a restart changes', () => {
  it('an image is never part of it', () => {
    expect(changesOf(machine(has), { offering: 'v2', image: 'i2' })).toEqual({ offering: 'v2' })
  })

  it('a disk that is larger than wanted keeps its size', () => {
    const grown = machine({ ...has, rootDiskSizeGB: 50 })
    expect(changesOf(grown, { offering: 'v2', rootDiskSizeGB: 20 })).toEqual({ offering: 'v2', rootDiskSizeGB: 50 })
  })

  it('nothing, when nothing differs', () => {
    expect(changesOf(machine(has), { offering: 'v1', image: 'i2' })).toEqual({})
  })

  it('the restorable settings exclude the disk, which cannot shrink', () => {
    expect(restorable(has)).toEqual({ offering: 'v1', affinityGroups: ['a', 'b'] })
  })
})
