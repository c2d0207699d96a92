/** Plays cases on a cluster with one node, each in a namespace of its own, and says how far each pod gets. */
import { isDeepStrictEqual } from 'node:util'
import {
  CONFIG_MAPS,
  EVENTS,
  type KubeEvent,
  NAMESPACES,
  SECRETS,
  SERVICE_ACCOUNTS,
} from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { containerStatusesOf, PODS, type Pod, PRIORITY_CLASSES, RUNTIME_CLASSES } from '../../../src/api/builtin/pod.ts'
import { PERSISTENT_VOLUMES, STORAGE_CLASSES, VOLUME_CLAIMS } from '../../../src/api/builtin/storage.ts'
import type { ResourceType } from '../../../src/api/resource.ts'
import { conditionOf, isReady } from '../../../src/embedded-kubernetes/workload-controllers/objects/pods.ts'
import { createInformer, type Informer } from '../../../src/kube/cache/informer.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { isKubeError } from '../../../src/kube/errors.ts'
import { getIfPresent } from '../../../src/kube/get-if-present.ts'
import { eventually, WaitTimeoutError } from '../../support/run.ts'
import { type Case, HOST_PORT, type Manifest, pod, type Workload } from './case.ts'

/** `reason` is `Ready`, or what stops the pod. */
export interface Verdict {
  readonly reason: string
  readonly message?: string
}

export interface Outcome {
  readonly changed: Verdict
  /** Absent if there was nothing to mend. */
  readonly mended?: Verdict
}

export interface Pace {
  /** Cases at a time. */
  readonly width: number
  /** How long a cause must stay the same before it counts. */
  readonly settleMs: number
  readonly deadlineMs: number
  /** With it, another cause counts only at the deadline, so that a slow machine does not decide. */
  readonly expected?: Readonly<Record<string, Outcome>>
}

const TYPES: readonly ResourceType[] = [
  ...[PODS, SECRETS, CONFIG_MAPS, SERVICE_ACCOUNTS, PERSISTENT_VOLUMES, VOLUME_CLAIMS, STORAGE_CLASSES],
  PRIORITY_CLASSES,
  RUNTIME_CLASSES,
]
const READY: Verdict = { reason: 'Ready' }

interface Stage extends Pace {
  readonly client: KubeClient
  readonly node: string
  readonly pods: Informer<Pod>
  readonly events: Informer<KubeEvent>
}

export async function playCases(
  client: KubeClient,
  cases: readonly Case[],
  pace: Pace,
): Promise<Record<string, Outcome>> {
  const stop = new AbortController()
  const pods = createInformer(client, PODS, {})
  const indexes = { about: ({ involvedObject }: Readonly<KubeEvent>) => [involvedObject.uid ?? ''] }
  const events = createInformer(client, EVENTS, { fieldSelector: 'type=Warning', indexes })
  const outcomes: [string, Outcome][] = []
  try {
    await Promise.all([pods.start(stop.signal), events.start(stop.signal)])
    const stage = { ...pace, client, pods, events, node: (await client.list(NODES)).items[0]!.metadata.name }
    const queue = cases.entries()
    const work = async () => {
      for (const [index, each] of queue) outcomes[index] = [each.name, await playCase(stage, each, index)]
    }
    await Promise.all(Array.from({ length: pace.width }, work))
    return Object.fromEntries(outcomes)
  } finally {
    stop.abort()
    await Promise.all([pods.stopped(), events.stopped()])
  }
}

async function playCase(stage: Stage, { name, correct, changed }: Case, index: number): Promise<Outcome> {
  const { client } = stage
  const manifestsOf = ({ objects = [], spec }: Workload, id: string): Manifest[] =>
    JSON.parse(
      JSON.stringify([...objects, pod('subject', spec)])
        .replaceAll('$ID', id)
        .replaceAll('$NODE', stage.node)
        .replaceAll(`"hostPort":${HOST_PORT}`, `"hostPort":${HOST_PORT + index + (id.endsWith('b') ? 1000 : 0)}`),
    )
  const id = `case-${index}`
  const [before, after] = [manifestsOf(changed, id), manifestsOf(correct, id)]
  await openNamespace(stage, id)
  const first = (await createAll(stage, id, before)) ?? (await verdictIn(stage, id, stage.expected?.[name]?.changed))
  let mended: Verdict | undefined
  if (first.reason !== READY.reason && isMendedInPlace(before, after)) {
    const isRefused = (await getIfPresent(client, PODS, { namespace: id, name: 'subject' })) === undefined
    const fresh = after.filter(
      (one) => !before.some((old) => isDeepStrictEqual(old, one)) || (isRefused && one === after.at(-1)),
    )
    mended = (await createAll(stage, id, fresh)) ?? (await verdictIn(stage, id, READY))
  } else if (first.reason !== READY.reason) {
    // Pods and claims cannot be edited, so their mend is a new installation.
    await deletePods(stage, id)
    await openNamespace(stage, `${id}b`)
    mended =
      (await createAll(stage, `${id}b`, manifestsOf(correct, `${id}b`))) ?? (await verdictIn(stage, `${id}b`, READY))
  }
  for (const namespace of [id, `${id}b`]) await deletePods(stage, namespace)
  return { changed: first, ...(mended && { mended }) }
}

/** Reports whether the mend only adds objects, or edits a Secret or a ConfigMap. The waiting pod must then start by itself. */
const isMendedInPlace = (before: readonly Manifest[], after: readonly Manifest[]): boolean =>
  before.every((old) => ['Secret', 'ConfigMap'].includes(old.kind) || after.some((one) => isDeepStrictEqual(old, one)))

async function openNamespace({ client, deadlineMs }: Stage, namespace: string): Promise<void> {
  await client.create(NAMESPACES, { metadata: { name: namespace } })
  await eventually(`${namespace} is furnished`, deadlineMs, async () => {
    await client.get(SERVICE_ACCOUNTS, { namespace, name: 'default' })
    return await client.get(CONFIG_MAPS, { namespace, name: 'kube-root-ca.crt' })
  })
}

async function deletePods({ client, pods }: Stage, namespace: string): Promise<void> {
  for (const { metadata } of pods.list().filter((one) => one.metadata.namespace === namespace))
    await client.delete(PODS, { namespace, name: metadata.name }).catch((error: unknown) => {
      if (!isKubeError(error, 'NotFound')) throw error
    })
}

/** Returns the verdict if the subject is refused. */
async function createAll(
  stage: Stage,
  namespace: string,
  manifests: readonly Manifest[],
): Promise<Verdict | undefined> {
  const { client, pods, deadlineMs } = stage
  for (const manifest of manifests) {
    const type = TYPES.find(({ kind }) => kind === manifest.kind)!
    const { name } = manifest.metadata
    const draft = { ...manifest, metadata: { ...manifest.metadata, ...(type.namespaced && { namespace }) } }
    try {
      await client.create(type, draft)
    } catch (error) {
      if (name === 'subject' && isKubeError(error, 'Invalid', 'Forbidden')) return verdict(error.code, error.message)
      if (!isKubeError(error, 'AlreadyExists')) throw error
      await client.replace(type, draft)
    }
    if (type === PODS && name !== 'subject')
      await eventually(`${namespace}/${name} is Ready`, deadlineMs, async () => isReady(pods.get(namespace, name)!))
  }
  return undefined
}

async function verdictIn(stage: Stage, namespace: string, expected: Verdict | undefined): Promise<Verdict> {
  let last: Verdict = { reason: 'Pending' }
  let since = performance.now()
  const isSettled = async (): Promise<boolean> => {
    const subject = stage.pods.get(namespace, 'subject')
    const current = subject && currentVerdict(subject, stage.events.byIndex('about', subject.metadata.uid))
    if (current?.reason !== last.reason) since = performance.now()
    last = current ?? { reason: 'Pending' }
    if (current === undefined || current === READY) return current === READY
    return (expected ?? current).reason === current.reason && performance.now() - since >= stage.settleMs
  }
  await eventually('a verdict', stage.deadlineMs, isSettled).catch((error: unknown) => {
    if (!(error instanceof WaitTimeoutError)) throw error
  })
  return last
}

const ON_ITS_WAY = ['ContainerCreating', 'PodInitializing']
const HOLDING_EVENTS = ['FailedMount', 'FailedCreatePodSandBox', 'Unhealthy']
/** A busy kubelet's cache, a server that is not up yet, and a liveness probe do not keep a pod from becoming Ready. */
const PASSING = /failed to sync \w+ cache|probe failed|^Liveness/

function currentVerdict(subject: Pod, events: readonly KubeEvent[]): Verdict | undefined {
  if (isReady(subject)) return READY
  const { phase, reason = '', message, conditions } = subject.status ?? {}
  if (phase === 'Failed') return verdict(reason, message)
  const scheduled = conditionOf(conditions, 'PodScheduled')
  if (scheduled?.status === 'False') return verdict(scheduled.reason, scheduled.message)
  const cause =
    containerStatusesOf(subject)
      .map(({ state }) => state?.waiting)
      .find((one) => one && !ON_ITS_WAY.includes(one.reason ?? '')) ??
    events.findLast((event) => HOLDING_EVENTS.includes(event.reason ?? '') && !PASSING.test(event.message ?? ''))
  return cause && verdict(cause.reason, cause.message)
}

const verdict = (reason = '', message = ''): Verdict => ({
  reason,
  message: message
    .replace(/case-\d+b?/g, '$ID')
    .replace(/\(\w{8}(-\w{4}){3}-\w{12}\)/, '')
    .replace(/ (no new claims|preemption:).*/, ''),
})
