import { hash } from 'node:crypto'
import { expect, test } from 'vitest'
import { FakeApiServer } from '../../../test/explore/clusters/api-server.ts'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { rolloutTimeline } from '../../../test/support/fixtures/timeline.ts'
import { CONFIG_MAPS } from '../../api/builtin/core.ts'
import { withNodeOperationDefaults } from '../../api/v1alpha1/defaults.ts'
import type { NodeOperation, NodeOperationStatus, NodeStep } from '../../api/v1alpha1/node-operation.ts'
import { markdownReport } from '../../cli/commands/node/report/markdown-report.ts'
import { EMPTY_TIMELINE, type Moment, recordMoment, type Timeline, trimTimeline } from '../../core/timeline/timeline.ts'
import { readRecord, timelineOf, updateRecord } from '../../kube/owned-record.ts'
import { operationReport } from './operation-report.ts'

const START = '1970-01-01T00:00:00Z'
const metadata = { name: 'op', namespace: 'kobe-system', uid: 'uid' }
const operation = (status: NodeOperationStatus = {}): NodeOperation => ({
  ...withNodeOperationDefaults({ metadata, spec: { type: 'Rollout', clusterRef: { name: 'prod' } } }),
  metadata,
  status: { startedAt: START, ...status },
})
const at = (step: NodeStep, message = ''): NodeOperationStatus => ({
  nodes: [{ name: 'a', group: 'workers', step, since: START, message }],
})
const record = (...passes: [seconds: number, NodeOperationStatus, Partial<Moment>?][]): Timeline =>
  passes.reduce(
    (timeline, [seconds, status, more]) =>
      recordMoment(timeline, {
        status,
        now: seconds * 1000,
        batch: new Set(),
        done: new Set(),
        isResumed: false,
        changesOf: () => [],
        ...more,
      }),
    EMPTY_TIMELINE,
  )

test('a long wait keeps its reason when another follows, and a pass without nodes does not end the turn', () => {
  const timeline = record(
    [0, at('Draining', 'a budget')],
    [5, {}, { batch: new Set('a') }],
    [60, at('Draining', 'a volume')],
    [62, at('Restarting')],
    [90, {}, { done: new Set('a') }],
  )
  expect(operationReport(operation(), timeline, 100_000).nodes).toMatchObject([
    {
      outcome: 'Done',
      steps: [
        { durationMs: 60_000, reason: 'a budget' },
        { durationMs: 2_000, reason: 'a volume' },
        { step: 'Restarting', durationMs: 28_000 },
      ],
    },
  ])
})

test('tells in whole seconds when Kobe was not watching', () => {
  const unwatched = [{ since: '1970-01-01T00:00:01.234Z', until: '1970-01-01T00:00:05.678Z' }]
  const { omissions } = operationReport(operation({ gaps: { unwatched, watchedUntil: START } }), record(), 9_000)
  expect(omissions.join()).toContain('from 1970-01-01T00:00:01Z to 1970-01-01T00:00:05Z.')
})

test('a wait that only counts on is not stored again', () => {
  expect(
    record([0, at('Draining', 'after 1 s, 1 attempt')], [60, at('Draining', 'after 60 s, 9 attempts')]).revision,
  ).toBe(1)
})

test.each([
  ['Unchanged', false],
  ['Unknown', true],
])('a node that leaves without being done is %s', (outcome, isResumed) => {
  expect(operationReport(operation(), record([0, at('Draining')], [9, {}, { isResumed }]), 0).nodes).toMatchObject([
    { outcome },
  ])
})

test('an operation of an earlier release shows what its status has, and says what is missing', () => {
  const counts = { total: 4, done: 3, outOfDate: 0, inFlight: 0, failed: 1, skipped: 0 }
  expect(
    operationReport(operation({ ...at('Failed', 'no boot'), phase: 'Failed', counts }), undefined, 0),
  ).toMatchObject({
    nodes: [{ name: 'a', outcome: 'Failed', steps: [{ reason: 'no boot' }] }],
    omissions: ['The steps of 3 finished nodes were not recorded.', 'Gaps were not recorded.'],
  })
})

test('text stays text in Markdown', () => {
  const report = operationReport(operation(at('Failed', '`a` | <b>@all</b>\n# [x](y) \\|')), undefined, 0)
  expect(markdownReport(report)).toContain('| Failed | `` `a` \\| <b>@all</b> # [x](y) \\ \\| `` |\n')
})

test.each([
  [63, true],
  [253, false],
])('5,000 nodes with random names of %i characters fit into a ConfigMap', async (length, isWhole) => {
  const noise = (seed: string, size: number) =>
    [1, 2, 3, 4]
      .map((part) => hash('sha512', seed + part))
      .join('')
      .slice(0, size)
  const names = Array.from({ length: 5_000 }, (_, index) => noise(`${index}`, length))
  const { timeline } = rolloutTimeline(names, 10, 0, (name) => noise(name, 500))
  const api = new FakeApiServer(new FakeClock())
  await updateRecord(api.client(), timelineOf(operation()), () => trimTimeline(timeline))
  expect(JSON.stringify(api.all(CONFIG_MAPS)).length).toBeLessThan(1 << 20)
  const { nodes, holds, omissions } = operationReport(
    operation(),
    (await readRecord<Timeline>(api.client(), timelineOf(operation()))) ?? undefined,
    0,
  )
  expect([nodes.length === names.length, holds.length]).toEqual([isWhole, 300])
  expect(omissions).toContain('Only the longest waits are kept with their reasons.')
})
