import { expect, test } from 'vitest'
import { type PodInput, placementPod } from '../../../test/support/fixtures/placement.ts'
import type { Job } from '../../api/builtin/batch.ts'
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { Annotation, Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { INDEX_FAILURES, lastAttempts } from './last-attempts.ts'

const podOf = (name: string, input: PodInput = {}): TrimmedPod =>
  placementPod(name, 'n1', { owner: 'job', ownerKind: 'Job', containers: [{ name: 'main' }], ...input })

function awaited(spec: object, status: object = {}, pods = [podOf('a')]): string[] {
  const jobs = [{ metadata: { name: 'job', uid: 'job' }, spec, status } as Job]
  return [...lastAttempts({ jobs, pods }).values()].map(({ metadata }) => metadata.name)
}

const onDisruption = (action: string) => ({ action, onPodConditions: [{ type: 'DisruptionTarget' }] })
const onExit = (action: string, operator: string, values: number[], containerName?: string) => ({
  action,
  onExitCodes: { operator, values, containerName },
})

test.each<[object, object, boolean]>([
  [{ backoffLimit: 0 }, {}, true],
  [{ backoffLimit: 1 }, {}, false],
  [{ backoffLimit: 1 }, { failed: 1 }, true],
  [{ backoffLimit: 1 }, { uncountedTerminatedPods: { failed: ['uid'] } }, true],
  [{}, { failed: 5 }, false],
  [{}, { failed: 6 }, true],
  [{ backoffLimit: 0 }, { conditions: [{ type: 'FailureTarget', status: 'True' }] }, false],
  [{ backoffLimit: 0 }, { conditions: [{ type: 'Suspended', status: 'False' }] }, true],
])('the pod of a Job with %j and the status %j is its last attempt: %s', (spec, status, expected) => {
  expect(awaited(spec, status)).toEqual(expected ? ['a'] : [])
})

test.each<[number, object[], boolean]>([
  [0, [onDisruption('Ignore')], false],
  [0, [onDisruption('Count'), onDisruption('Ignore')], true],
  [6, [onDisruption('FailJob')], true],
  [6, [onDisruption('FailIndex')], true],
  [0, [onExit('FailJob', 'In', [42]), onDisruption('Ignore')], false],
  [6, [onExit('FailJob', 'NotIn', [42]), onDisruption('Ignore')], true],
  [6, [onDisruption('Ignore'), onExit('FailJob', 'NotIn', [42])], false],
  [6, [onExit('FailJob', 'NotIn', [42], 'setup')], false],
  [0, [onExit('Ignore', 'In', [137, 143])], false],
  [0, [onExit('Ignore', 'In', [143])], true],
  [6, [{ action: 'FailJob', onPodConditions: [{ type: 'ConfigIssue' }] }], false],
])('with a limit of %i and the rules %j, an eviction fails the Job: %s', (backoffLimit, rules, expected) => {
  expect(awaited({ backoffLimit, podFailurePolicy: { rules } })).toEqual(expected ? ['a'] : [])
})

test('each index has its own retries, whatever the other indexes have used', () => {
  const pods = [0, 1].map((count) => podOf(`failed-${count}`, { annotations: { [INDEX_FAILURES]: `${count}` } }))
  expect(awaited({ backoffLimitPerIndex: 1 }, { failed: 20 }, pods)).toEqual(['failed-1'])
})

test('the pods of a parallel Job count together, and one that is stopping counts once', () => {
  const [a, b] = [podOf('a'), podOf('b')]
  const stopping = { ...b, metadata: { ...b.metadata, deletionTimestamp: '2027-01-01T00:00:00Z' } }
  expect(awaited({ backoffLimit: 1 }, {}, [a, b])).toEqual(['a', 'b'])
  expect(awaited({ backoffLimit: 2 }, { failed: 1 }, [a, stopping])).toEqual([])
  expect(awaited({ backoffLimit: 1, podReplacementPolicy: 'Failed' }, {}, [a, stopping])).toEqual(['a'])
})

test.each<PodInput>([
  { labels: { [Label.managedBy]: OPERATOR_NAME } },
  { annotations: { [Annotation.doNotDisrupt]: 'false' } },
])('a pod with %j is not awaited', (input) => {
  expect(awaited({ backoffLimit: 0 }, {}, [podOf('a', input)])).toEqual([])
})
