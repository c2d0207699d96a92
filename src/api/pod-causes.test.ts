import { expect, test } from 'vitest'
import { causesOf, isFailure } from './pod-causes.ts'

const container = (state: object, more = {}) => ({ containerStatuses: [{ name: 'main', state, ...more }] })
const waiting = (reason: string) => container({ waiting: { reason } })
const unscheduled = (reason: string) => ({ conditions: [{ type: 'PodScheduled', status: 'False', reason }] })
const CRASHED = { lastState: { terminated: { exitCode: 3 } } }

test.each<[string, boolean, object]>([
  ['Gated', false, unscheduled('SchedulingGated')],
  ['Unschedulable', false, unscheduled('Unschedulable')],
  ['Ended', false, { phase: 'Failed', reason: 'Evicted' }],
  ['ImagePull', true, waiting('ErrImagePull')],
  ['ImagePull', true, waiting('ImagePullBackOff')],
  ['ImagePull', true, waiting('ErrImageNeverPull')],
  ['ImagePull', true, waiting('InvalidImageName')],
  ['ImagePull', true, waiting('ImageInspectError')],
  ['CannotStart', true, waiting('CreateContainerConfigError')],
  ['CannotStart', true, waiting('CreateContainerError')],
  ['CannotStart', true, waiting('RunContainerError')],
  ['CannotStart', true, waiting('PostStartHookError')],
  ['Crashed', true, waiting('CrashLoopBackOff')],
  ['Crashed', true, container({ terminated: { exitCode: 3 } })],
  ['Crashed', true, container({ running: {} }, CRASHED)],
  ['Starting', false, waiting('ContainerCreating')],
  ['Starting', false, waiting('PodInitializing')],
  ['NotReady', false, container({ running: {} })],
  ['Completed', false, container({ terminated: { exitCode: 0 } })],
])('%s (failure: %s) is the cause for %j', (kind, fails, status) => {
  expect(causesOf({ status }).map((cause) => [cause.kind, isFailure(cause)])).toEqual([[kind, fails]])
})

test('a Ready container has no cause, whatever happened to it before', () => {
  expect(causesOf({ status: container({ running: {} }, { ...CRASHED, ready: true }) })).toEqual([])
})

test('an init container comes first, with its name and its exit code', () => {
  const initContainerStatuses = [{ name: 'migrate', state: { waiting: { reason: 'CrashLoopBackOff' } }, ...CRASHED }]
  expect(causesOf({ status: { ...waiting('PodInitializing'), initContainerStatuses } })).toMatchObject([
    { container: { name: 'migrate' }, reason: 'CrashLoopBackOff', exit: { exitCode: 3 } },
    { kind: 'Starting' },
  ])
})
