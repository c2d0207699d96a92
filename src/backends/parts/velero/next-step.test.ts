import { expect, test } from 'vitest'
import type { Pod, PodStatus } from '../../../api/builtin/pod.ts'
import type { StorageLocation, VeleroRequest } from './model.ts'
import { nextStep, type ObservedRun } from './next-step.ts'

const metadata = { name: 'one', namespace: 'velero', uid: 'uid' }
const podWith = (status: PodStatus): Pod => ({ metadata, spec: { containers: [] }, status })
const pod = podWith({ phase: 'Running' })
const location = (status: object) => ({ metadata, status }) as StorageLocation
const request = (status: NonNullable<VeleroRequest['status']>): VeleroRequest => ({ metadata, spec: {}, status })
const container = (state: object) => [{ name: 'crds', ready: false, restartCount: 0, state }]
const step = (observed: Partial<ObservedRun>) =>
  nextStep({ pod: undefined, location: undefined, request: undefined, ...observed })

test.each<[string, Partial<ObservedRun>, string]>([
  ['nothing exists', {}, 'StartPod'],
  ['the pod still installs the CRDs', { pod: podWith({ phase: 'Pending' }) }, 'Wait'],
  ['the pod runs', { pod }, 'CreateLocation'],
  ['the location is not checked', { pod, location: location({}) }, 'Wait'],
  ['the location is available', { pod, location: location({ phase: 'Available' }) }, 'CreateRequest'],
  ['Velero still uploads', { pod, request: request({ phase: 'Finalizing' }) }, 'Wait'],
  ['Velero has not stored its errors', { pod, request: request({ phase: 'FinalizingPartiallyFailed' }) }, 'Wait'],
  ['a part has failed', { pod, request: request({ phase: 'PartiallyFailed' }) }, 'ReadErrors'],
  ['the pod is lost during the work', { request: request({ phase: 'InProgress' }) }, 'StartPod'],
  ['the pod is gone after the work', { request: request({ phase: 'Completed' }) }, 'Finish'],
])('the next step when %s', (_when, observed, kind) => {
  expect(step(observed).kind).toBe(kind)
})

test.each<[Partial<ObservedRun>, string]>([
  [{ pod, location: location({ phase: 'Unavailable', message: 'NoSuchBucket' }) }, 'Unavailable: NoSuchBucket'],
  [{ request: request({ phase: 'Failed', failureReason: 'no such key' }) }, 'Velero reports Failed: no such key'],
  [{ request: request({ phase: 'FailedValidation', validationErrors: [...'abcde'] }) }, ': a; b; c; and 2 more'],
  [{ pod: podWith({ phase: 'Failed', message: 'low on memory' }) }, 'pod velero/one ended: low on memory'],
  [
    {
      pod: podWith({
        phase: 'Failed',
        initContainerStatuses: container({
          terminated: {
            exitCode: 1,
            reason: 'Error',
            message: 'log\nAn error occurred: \n\nError installing: refused\n',
          },
        }),
      }),
    },
    'exit code 1: An error occurred: Error installing: refused',
  ],
])('a failure names its cause: %#', (observed, cause) => {
  expect(step(observed)).toEqual({ kind: 'Fail', message: expect.stringContaining(cause) })
})

test('a pod that cannot start says why', () => {
  const initContainerStatuses = container({ waiting: { reason: 'ErrImagePull', message: 'not found' } })
  expect(step({ pod: podWith({ phase: 'Pending', initContainerStatuses }) })).toEqual({
    kind: 'Wait',
    message: "Velero's pod velero/one cannot start: not found",
  })
})
