import { expect, test } from 'vitest'
import {
  FINISHED,
  lockedWith,
  type RunInput,
  runOf,
  STARTED_AT,
  SUCCEEDED,
} from '../../../../test/support/fixtures/run-records.ts'
import type { ManagedClusterStatus, OperationLock } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeFacts } from '../../nodes/model.ts'
import { accusedNodes, hasOpenFailures, isClosedByRun } from './unsettled-change.ts'

const RETIREMENT = { retirement: { replaces: false, hasCommand: true } }
const WATCHED = { name: 'a', claimedAt: STARTED_AT }
const watching = (rest: object): ManagedClusterStatus => ({ unverifiedNodes: [{ ...WATCHED, ...rest }] })
const GPU = { offer: { size: 'large', resources: { 'nvidia.com/gpu': '1' } } }

test.each<[string, RunInput, Partial<NodeFacts>, boolean]>([
  ['a new taint closes it', {}, {}, true],
  ['so it does in a run that was killed', { cluster: lockedWith({ watched: [WATCHED] }) }, {}, true],
  [
    'a lost resource closes it',
    { cluster: watching(GPU) },
    { taints: [], offer: { size: 'large', resources: {} } },
    true,
  ],
  ['a resource that it still offers does not', { cluster: watching(GPU) }, { taints: [], ...GPU }, false],
  ['a taint from before does not', { cluster: watching({ taints: ['broken:NoSchedule'] }) }, {}, false],
  ['an allowed taint does not', { options: { overrides: { allowTaints: ['broken'] } } }, {}, false],
  ['nothing does with --allow-pending-pods', { options: { overrides: { allowPendingPods: true } } }, {}, false],
  ['a verified node counts until the change is proven', { cluster: watching({ verified: true }) }, {}, true],
  ['it no longer counts after that', { cluster: watching({ verified: true }), provenParts: 1 }, {}, false],
  ['an unverified node counts after that too', { provenParts: 1 }, {}, true],
  ['a node without a command does not count', { commands: {} }, {}, false],
  ['a node that is down does not count', {}, { ready: false }, false],
  ['a retirement closes no node', { options: RETIREMENT }, {}, false],
])('whether the run has closed a node: %s', (_name, run, facts, isClosed) => {
  const node = { name: 'a', ready: true, taints: [{ key: 'broken', effect: 'NoSchedule' }], ...facts } as NodeFacts
  expect(isClosedByRun(runOf({ commands: { a: FINISHED }, cluster: watching({}), ...run }), node)).toBe(isClosed)
})

const FAILING_PODS = lockedWith({ failingSince: STARTED_AT })
const FAILING_DAEMONS = lockedWith({ failingDaemons: [{ name: 'c' }] } as Partial<OperationLock>)
const damaged = (damage: object) => ({ damage: [damage] }) as ManagedClusterStatus

test.each<[string, RunInput, string[]]>([
  ['none without a failure', {}, []],
  ['every unproven node while pods fail', { cluster: FAILING_PODS }, ['a', 'b']],
  ['only those of a later part after a proof', { cluster: FAILING_PODS, provenParts: 1 }, ['b']],
  ['the nodes on which pods failed when the run ended', { cluster: damaged({ failingOn: ['a', 'c'] }) }, ['a']],
  ['not those after a proof', { cluster: damaged({ failingOn: ['a'] }), provenParts: 1 }, []],
  [
    'finished nodes that lack a DaemonSet, despite a proof',
    { cluster: damaged({ nodes: ['a', 'c'] }), provenParts: 2 },
    ['a'],
  ],
  ['a node on which a DaemonSet fails', { cluster: FAILING_DAEMONS }, ['c']],
  ['none in a retirement', { cluster: FAILING_PODS, options: RETIREMENT }, []],
])('the accused nodes are %s', (_name, run, names) => {
  const commands = { a: FINISHED, b: { ...FINISHED, part: 1 }, c: SUCCEEDED }
  expect(accusedNodes(runOf({ commands, ...run }))).toEqual(names)
})

test.each([
  ['failing pods are', FAILING_PODS, true],
  ['failing DaemonSets are', FAILING_DAEMONS, true],
  ['a kill alone is not', lockedWith({}), false],
])('%s an open failure', (_name, cluster, isOpen) => {
  expect(hasOpenFailures(runOf({ cluster }))).toBe(isOpen)
})
