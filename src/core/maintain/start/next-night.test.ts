import { expect, test } from 'vitest'
import {
  FAILED,
  FINISHED,
  failure,
  lockedWith,
  OPTIONS,
  RUNNING,
  type RunInput,
  runOf,
  STARTED_AT,
  SUCCEEDED,
} from '../../../../test/support/fixtures/run-records.ts'
import type { RolloutPlan } from '../../nodes/state/cluster-insight.ts'
import { retakenNodes, startedAnew, stuckNodes } from './next-night.ts'

const START = { id: 'next', startedAt: '2030-01-02T00:00:00Z', options: OPTIONS }

function planOf({ blocks = false, waitsFor = [] as string[], leftOut = [] as string[] }): RolloutPlan {
  const batches: object[] = [{ waitsFor, nodes: [{ name: 'a', findings: [{ blocks }] }] }]
  return { batches, leftOut: leftOut.map((node) => ({ node })) } as unknown as RolloutPlan
}

test.each<[string, RunInput, Parameters<typeof planOf>[0], string[]]>([
  ['a finding that does not block leaves a node free', {}, {}, []],
  ['a blocked node is stuck', {}, { blocks: true }, ['a']],
  ['so is one whose batch waits', {}, { waitsFor: ['a budget'] }, ['a']],
  ['a node that has had its command is past its drain', { commands: { a: FAILED } }, { blocks: true }, []],
  ['a node whose drain has failed is stuck', { cluster: { failedNodes: ['b'] } }, {}, ['b']],
  ['so is one that is set aside', { failures: { b: failure('None'), c: failure('First') } }, {}, ['b']],
  ['so is one that the plan leaves out', {}, { leftOut: ['c'] }, ['c']],
])('%s', (_name, run, plan, names) => {
  expect([...stuckNodes(runOf(run), planOf(plan))]).toEqual(names)
})

const KNOWN: RunInput = {
  selection: { groups: ['workers'] },
  systems: [{ kernel: '6', osImage: 'Debian', runtime: 'containerd', kubelet: 'v1' }],
  cluster: lockedWith({}),
  lastBatch: { group: 'workers' },
  resumes: 2,
}

test.each<[string, RunInput, RunInput]>([
  ['what is known of the cluster', KNOWN, KNOWN],
  ['no proof', { provenParts: 1 }, {}],
  ['no order of the nodes', { outdated: ['a'], retaken: ['b'], boots: [1, 2, 3] }, {}],
  [
    'nothing for the report',
    { packedTimeline: 'x', earlierGaps: [], parts: [{ startedAt: STARTED_AT, user: 'ada', host: 'a' }] },
    {},
  ],
  ['no options', { options: { skip: ['a'] } }, {}],
  [
    'an unfinished command, without its digest',
    { commands: { a: { ...RUNNING, digest: 'old' } } },
    { commands: { a: RUNNING } },
  ],
  [
    'no node that is finished or written off',
    { commands: { a: FINISHED, b: { ...SUCCEEDED, vanished: 'Accepted' } } },
    {},
  ],
  [
    'the failures of unfinished nodes',
    { commands: { a: FINISHED }, failures: { a: failure('Last'), b: failure('None') } },
    { failures: { b: failure('None') } },
  ],
  ['an operation that was killed', { operation: { phase: 'Running' } }, { operation: { phase: 'Running' } }],
  ['no operation that has ended', { operation: { phase: 'Failed', finishedAt: STARTED_AT } }, {}],
])('a new run inherits %s', (_name, before, inherited) => {
  expect(startedAnew(runOf(before), START)).toEqual({ ...runOf(inherited), ...START, nodes: undefined, parts: [] })
})

test.each<[string, RunInput, string[], string[]]>([
  ['a finished node goes last', { commands: { a: FINISHED } }, [], ['a']],
  ['so do those of earlier nights', { retaken: ['a'], outdated: ['b'] }, [], ['a', 'b']],
  ['the usual order applies once all have had a turn', { retaken: ['a', 'b'], commands: { c: FINISHED } }, [], []],
  ['it also applies if only stuck nodes wait', { retaken: ['a', 'b'] }, ['c'], []],
])('%s', (_name, run, stuck, names) => {
  expect(retakenNodes(runOf(run), ['a', 'b', 'c'], new Set(stuck))).toEqual(names)
})
