/** Runs the first part of the demo: a pool is upgraded while one of its members is leased and in use. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { DEFAULT_NAMESPACE } from '../../../api/v1alpha1/labels.ts'
import { InstancePhase } from '../../../api/v1alpha1/phases.ts'
import { CLUSTER_INSTANCES, CLUSTER_POOLS } from '../../../api/v1alpha1/resources.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { accessOf } from '../../../client/keep-alive.ts'
import { targetOf } from '../../../client/probe-cluster.ts'
import { type ApiTarget, exchange } from '../../../client/transport.ts'
import { createInformer } from '../../../kube/cache/informer.ts'
import { FIRST_POOL } from '../../local-kobe/seed.ts'
import { EMBEDDED_VERSION } from '../../local-kobe/up-options.ts'
import { demoFailure, type Session } from './session.ts'

export interface PoolFigures {
  readonly replacedMembers: number
  readonly fewestReadyMembers: number
  /** The number of requests that the leased cluster answered during the upgrade. A single failed request ends the demo. */
  readonly answeredRequests: number
}

const POOL = { name: FIRST_POOL, namespace: DEFAULT_NAMESPACE }
const MIN_REQUESTS = 100
const REQUESTS_AT_ONCE = 10
const NEW_VERSION = EMBEDDED_VERSION.replace(/\d+$/, (patch) => String(Number(patch) + 1))

export async function rollPool({ kobe, say, patch, until, host, folder, signal }: Session): Promise<PoolFigures> {
  await kobe(`lease ${POOL.name} --kubeconfig mine.yaml --quiet`)
  const lease = targetOf(accessOf({ kubeconfig: readFileSync(join(folder, 'mine.yaml'), 'utf8') }))
  const members = createInformer(host, CLUSTER_INSTANCES)
  await members.start(signal)
  const ready = () => members.list().filter(({ status }) => status?.phase === InstancePhase.Ready)
  const { size } = (await host.get(CLUSTER_POOLS, POOL)).spec
  await until('the pool to refill', () => ready().length === size)
  const idle = ready().map(({ metadata }) => metadata.name)

  say(
    `The pool now gets ${NEW_VERSION} in place of ${EMBEDDED_VERSION}. Meanwhile, the demo keeps sending requests to your cluster.`,
  )
  await patch(CLUSTER_POOLS, POOL, { spec: { cluster: { version: NEW_VERSION } } })
  let answeredRequests = 0
  let fewestReadyMembers = idle.length
  const stopCounting = members.on(() => {
    fewestReadyMembers = Math.min(fewestReadyMembers, ready().length)
  })
  const requests = until('the idle members to be replaced', async () => {
    const isDone =
      idle.every((name) => members.get(POOL.namespace, name) === undefined) && ready().length >= idle.length
    await Promise.all(Array.from({ length: REQUESTS_AT_ONCE }, () => requireAnswer(lease, signal)))
    answeredRequests += REQUESTS_AT_ONCE
    return isDone && answeredRequests >= MIN_REQUESTS
  })
  await Promise.all([kobe(`pool status ${POOL.name} --wait`), requests]).finally(stopCounting)
  return { replacedMembers: idle.length, fewestReadyMembers, answeredRequests }
}

/** Sends one request to the leased cluster, without a retry, and throws unless it is answered with status 200. */
async function requireAnswer(lease: ApiTarget, signal: AbortSignal): Promise<void> {
  const problem = await exchange(lease, { method: 'GET', path: '/api/v1/namespaces', timeoutMs: 30_000, signal }).then(
    ({ status }) => (status === 200 ? undefined : `a request got status ${status}`),
    errorMessage,
  )
  signal.throwIfAborted()
  if (problem !== undefined) throw demoFailure('the leased cluster stopped answering', problem)
}
