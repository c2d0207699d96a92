import { describe, expect, test } from 'vitest'
import type { DrainAction } from '../../../core/drain/model.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { errorOfAnswer, unreachable } from '../../../kube/client/response-error.ts'
import { KubeError } from '../../../kube/errors.ts'
import { endPod } from './evict.ts'

const POD = { namespace: 'default', name: 'db-0', uid: 'ours' }
const evict: DrainAction = { kind: 'Evict', pod: POD, gracePeriodSeconds: 5 }

interface Sent {
  readonly method: string
  readonly path: string
  readonly body: unknown
}

/** An API server that fails the eviction with `refusal`, and returns `pod` when the pod is read. */
function server(refusal: KubeError | undefined, pod: object | KubeError = new KubeError('NotFound', 'gone')) {
  const sent: Sent[] = []
  const client = {
    raw: async (method: string, path: string, body: unknown) => {
      sent.push({ method, path, body })
      if (refusal !== undefined) throw refusal
      return {}
    },
    get: async () => {
      if (pod instanceof KubeError) throw pod
      return pod
    },
  }
  return { client: client as unknown as KubeClient, sent }
}

const answered = (status: number, body: object) =>
  errorOfAnswer('POST eviction', { status, body: { kind: 'Status', message: 'no', ...body } })

describe('one eviction', () => {
  test('carries the UID of the pod, and the grace period that was asked for', async () => {
    const { client, sent } = server(undefined)
    expect(await endPod(client, evict)).toMatchObject({ answer: 'Accepted' })
    expect(sent).toMatchObject([
      {
        method: 'POST',
        path: '/api/v1/namespaces/default/pods/db-0/eviction',
        body: { kind: 'Eviction', deleteOptions: { preconditions: { uid: 'ours' }, gracePeriodSeconds: 5 } },
      },
    ])
  })

  test.each([
    ['404', answered(404, { reason: 'NotFound', details: { kind: 'pods' } }), 'Gone'],
    ['404 of an admission webhook', answered(404, { reason: 'NotFound' }), 'Denied'],
    ['429 of a budget', answered(429, { details: { causes: [{ reason: 'DisruptionBudget' }] } }), 'Budget'],
    ['429 of an API server that protects itself', answered(429, {}), 'Throttled'],
    ['500', answered(500, { reason: 'InternalError' }), 'ServerError'],
    ['403 of a missing permission', answered(403, { reason: 'Forbidden', details: { kind: 'pods' } }), 'Forbidden'],
    ['403 of an admission webhook with the reason Forbidden', answered(403, { reason: 'Forbidden' }), 'Denied'],
    [
      '403 of an admission policy',
      answered(403, { reason: 'Forbidden', details: { kind: 'pods', causes: [{ message: 'no' }] } }),
      'Denied',
    ],
    [
      '403 of a namespace that is going',
      answered(403, { reason: 'Forbidden', details: { causes: [{ reason: 'NamespaceTerminating' }] } }),
      'NamespaceTerminating',
    ],
    ['403 of an admission webhook, which gives no reason', answered(403, {}), 'Denied'],
    ['400 of an admission webhook', answered(400, {}), 'Denied'],
  ])('%s is classified without parsing its message', async (_, refusal, answer) => {
    expect(await endPod(server(refusal).client, evict)).toMatchObject({ answer })
  })

  test('a 429 of an admission webhook is a denial, and no throttling', async () => {
    const message = 'admission webhook "machines.example.com" denied the request: db cannot migrate'
    expect(await endPod(server(answered(429, { message })).client, evict)).toEqual({ answer: 'Denied', message })
  })

  test('a Retry-After is passed on', async () => {
    const refusal = answered(429, { details: { causes: [{ reason: 'DisruptionBudget' }], retryAfterSeconds: 10 } })
    expect(await endPod(server(refusal).client, evict)).toMatchObject({ answer: 'Budget', retryAfterMs: 10_000 })
  })

  test.each([
    ['another pod has its name', { metadata: { uid: 'theirs' } }, 'OtherPod', 'OtherPod'],
    ['it is ending', { metadata: { uid: 'ours', deletionTimestamp: '2030-01-01T00:00:00Z' } }, 'Accepted', 'Accepted'],
    ['it is gone', new KubeError('NotFound', 'gone'), 'Gone', 'Gone'],
    ['it is as it was', { metadata: { uid: 'ours' } }, 'Conflict', 'NoAnswer'],
    ['that cannot be told either', unreachable('GET pod', new Error('reset')), 'Conflict', 'NoAnswer'],
  ])('after a conflict or a timeout, reading the pod decides: %s', async (_, pod, conflict, lost) => {
    expect(await endPod(server(answered(409, { reason: 'Conflict' }), pod).client, evict)).toMatchObject({
      answer: conflict,
    })
    expect(await endPod(server(unreachable('POST eviction', new Error('reset')), pod).client, evict)).toMatchObject({
      answer: lost,
    })
  })
})
