import { describe, expect, it } from 'vitest'
import {
  aManagedCluster,
  aMember,
  observedNodes,
  stopped,
  upToDate,
} from '../../../../test/support/fixtures/node-builders.ts'
import type { NodeSettings } from '../../../api/v1alpha1/managed-cluster.ts'
import type { ClusterState } from '../../../api/v1alpha1/node-phases.ts'
import type { ClusterNode } from '../model.ts'
import type { ProviderProblem } from '../provider-facts.ts'
import type { SettingsChanges } from '../state/cluster-insight.ts'
import { groupsToStore, refuseStoring, settingsProblems } from './store-settings.ts'

interface RequestOptions {
  readonly rollout?: boolean
  readonly group?: string
  readonly settings?: NodeSettings
  readonly members?: readonly ClusterNode[]
  readonly problems?: readonly ProviderProblem[]
}

const stacked = ['c1', 'c2', 'c3', 'w1', 'w2'].map((name) => aMember(name, upToDate))

function refusals({
  rollout = true,
  group = 'worker',
  settings = {},
  members = stacked,
  ...rest
}: RequestOptions): string[] {
  const cluster = aManagedCluster()
  const { nodeGroups, problems } = groupsToStore(cluster.spec.nodeGroups, { [group]: settings }, { members })
  const observed = { ...observedNodes(members), cluster }
  const found = settingsProblems(observed, { rollout, nodeGroups, problems: new Map([[group, rest.problems ?? []]]) })
  return [...problems, ...found].map(({ reason, message }) => `${reason}: ${message}`)
}

describe('when settings may be stored', () => {
  it.each<[ClusterState, string | undefined]>([
    ['Running', undefined],
    ['Alert', undefined],
    ['Created', undefined],
    ['Stopped', undefined],
    ['Error', undefined],
    ['Destroying', 'StateRefused'],
  ])('%s: %s', (state, reason) => {
    expect(refuseStoring(aManagedCluster({}, { state }))?.reason).toBe(reason)
  })

  it('not in one that is being deleted', () => {
    const cluster = aManagedCluster()
    const metadata = { ...cluster.metadata, deletionTimestamp: '2026-01-05T12:00:00Z' }
    expect(refuseStoring({ ...cluster, metadata })?.reason).toBe('StateRefused')
  })
})

describe('disks', () => {
  it('a rollout does not shrink a disk; storing alone is fine', () => {
    expect(refusals({ settings: { rootDiskSizeGB: 10 } })).toEqual([
      'SettingsRefused: group worker: the disk of w1 has 20 GB and cannot shrink to 10 GB: want 20 GB or more',
    ])
    const problems = [{ field: 'rootDiskSizeGB' as const, message: 'disks never shrink', onlyForExisting: true }]
    expect(refusals({ settings: { rootDiskSizeGB: 10 }, problems })).toHaveLength(1)
    expect(refusals({ settings: { rootDiskSizeGB: 10 }, rollout: false })).toEqual([])
    expect(refusals({ settings: { rootDiskSizeGB: 30 } })).toEqual([])
  })

  it('the size of the smallest disk is accepted beside larger ones, because it changes none', () => {
    const members = [20, 50].map((rootDiskSizeGB) => {
      const { machine, ...member } = aMember(`w${rootDiskSizeGB}`, upToDate)
      return { ...member, machine: { ...machine!, settings: { ...machine!.settings, rootDiskSizeGB } } }
    })
    const problems = [{ field: 'rootDiskSizeGB' as const, message: 'disks never shrink', onlyForExisting: true }]
    expect(refusals({ members, problems, settings: { rootDiskSizeGB: 20 } })).toEqual([])
    expect(refusals({ members, problems, settings: { rootDiskSizeGB: 30 } })).toHaveLength(1)
  })

  it('a disk of fixed size is refused for nodes that exist only', () => {
    const message = 'the disk offering has a fixed size'
    const problem = { field: 'rootDiskSizeGB' as const, message, onlyForExisting: true }
    const settings = { rootDiskSizeGB: 30 }
    expect(refusals({ problems: [problem], settings })).toEqual([
      `SettingsRefused: group worker: rootDiskSizeGB: ${message}`,
    ])
    expect(refusals({ problems: [problem], settings, rollout: false })).toEqual([])
    expect(refusals({ problems: [{ ...problem, onlyForExisting: false }], settings, rollout: false })).toHaveLength(1)
  })

  it('a size that the disks have already is no change', () => {
    const problems = [{ field: 'rootDiskSizeGB' as const, message: 'fixed', onlyForExisting: true }]
    expect(refusals({ problems, settings: { rootDiskSizeGB: 20 } })).toEqual([])
  })
})

describe('dedication groups', () => {
  it('are refused as input', () => {
    const members = [...stacked, aMember('w3', { machine: { dedicationGroups: ['dedicated-1'] } })]
    expect(refusals({ members, settings: { affinityGroups: ['a', 'dedicated-1'] }, rollout: false })).toEqual([
      'SettingsRefused: group worker: affinity group dedicated-1 dedicates hosts and is kept by itself: leave it out',
    ])
  })
})

describe('node types that cannot lose a node', () => {
  const one = [aMember('c1', upToDate), aMember('w1', upToDate), aMember('w2', upToDate)]
  const change = { offering: 'v3' }

  it.each<[string, RequestOptions, number]>([
    [
      'a rollout that would restart the only control node is refused',
      { members: one, group: 'control', settings: change },
      1,
    ],
    ['storing it is fine', { members: one, group: 'control', settings: change, rollout: false }, 0],
    ['settings that change nothing are fine', { members: one, group: 'control', settings: { offering: 'v2' } }, 0],
    [
      'a node that differs already is fine',
      { members: [aMember('c1'), ...one.slice(1)], group: 'control', settings: change },
      0,
    ],
    [
      'a stopped node is fine',
      {
        members: [aMember('c1', { ...upToDate, machine: { ...upToDate.machine, state: 'Stopped' } }), ...one.slice(1)],
        group: 'control',
        settings: change,
      },
      0,
    ],
    [
      'two stacked control nodes are refused',
      { members: [...one, aMember('c2', upToDate)], group: 'control', settings: change },
      1,
    ],
    ['three are fine', { group: 'control', settings: change }, 0],
    ['workers are fine', { members: one, settings: change }, 0],
    [
      'two machines of etcd are refused',
      { members: [...stacked, aMember('e1', upToDate), aMember('e2', upToDate)], group: 'etcd', settings: change },
      1,
    ],
  ])('%s', (_name, asked, refused) => {
    expect(refusals(asked)).toHaveLength(refused)
  })

  it('the refusal names the node and the reason', () => {
    expect(refusals({ members: one, group: 'control', settings: change })).toEqual([
      'SettingsRefused: group control: c1 would have to be restarted: the only control node: no other serves the API meanwhile',
    ])
  })
})

describe('a cluster that predates per-group settings', () => {
  const groups = aManagedCluster({
    nodeGroups: [
      { name: 'control', type: 'control' },
      { name: 'worker', type: 'worker' },
    ],
  }).spec.nodeGroups
  const stored = (asked: SettingsChanges, from: Parameters<typeof groupsToStore>[2], of = groups) =>
    groupsToStore(of, asked, from).nodeGroups.map(({ settings }) => settings)
  const grouped = (name: string, affinityGroups: string[]) =>
    aMember(name, { ...stopped, machine: { settings: { offering: 'v1', affinityGroups } } })

  it('the settings of the cluster are copied to each group, so that changing one leaves the others; images never', () => {
    const clusterWide = { offering: 'medium', rootDiskSizeGB: 20, image: 'i' }
    expect(stored({ worker: { offering: 'large' } }, { clusterWide, members: [] })).toEqual([
      { offering: 'medium', rootDiskSizeGB: 20 },
      { offering: 'large', rootDiskSizeGB: 20 },
    ])
  })

  it('affinity groups that all nodes of a group share are recorded', () => {
    const members = [grouped('w1', ['a', 'b']), grouped('w2', ['b', 'a']), grouped('c1', ['x']), grouped('c2', ['y'])]
    expect(stored({ worker: { offering: 'large' } }, { members })).toEqual([
      {},
      { affinityGroups: ['a', 'b'], offering: 'large' },
    ])
  })

  it('only the first time: a group that leaves something open later keeps it open', () => {
    const later = groups.map((group) =>
      group.name === 'worker' ? { ...group, settings: { offering: 'large' } } : group,
    )
    const from = { clusterWide: { offering: 'medium' }, members: [grouped('w1', ['a'])] }
    expect(stored({ worker: { rootDiskSizeGB: 40 } }, from, later)).toEqual([
      {},
      { offering: 'large', rootDiskSizeGB: 40 },
    ])
  })

  it('there is no such group', () => {
    expect(refusals({ group: 'gpu' })).toEqual(['SettingsRefused: there is no node group or type gpu'])
  })
})
