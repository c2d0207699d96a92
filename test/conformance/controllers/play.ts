import { isDeepStrictEqual } from 'node:util'
import { CONTROLLER_REVISIONS, REPLICA_SETS } from '../../../src/api/builtin/apps.ts'
import { CRON_JOBS, JOBS } from '../../../src/api/builtin/batch.ts'
import { ENDPOINTS, NAMESPACES } from '../../../src/api/builtin/core.ts'
import { ENDPOINT_SLICES } from '../../../src/api/builtin/networking.ts'
import { PODS, type Pod } from '../../../src/api/builtin/pod.ts'
import { VOLUME_CLAIMS } from '../../../src/api/builtin/storage.ts'
import { type DraftObject, isDeleting, type OwnerReference, type ResourceType } from '../../../src/api/resource.ts'
import { isActive, ownerReferenceTo } from '../../../src/embedded-kubernetes/workload-controllers/objects/pods.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { describeObject, describePod } from './describe.ts'
import { happen, remove } from './pod-events.ts'
import type { Quiet } from './quiet.ts'
import type { Scenario, Step } from './scenario.ts'

/** For the manifests and for each step, the lines that went (`-`) and those that came (`+`). */
export type Transcript = string[][]

export interface Pace {
  readonly quiet: Quiet
  /** Also waits for these changes, up to `patienceMs`. The play ends at the first step that brings others. */
  readonly expected?: Transcript
  readonly patienceMs?: number
}

interface Stage {
  readonly client: KubeClient
  readonly namespace: string
  readonly scenario: Scenario
}

const DEPENDENTS: Record<string, ResourceType[]> = {
  Deployment: [REPLICA_SETS],
  StatefulSet: [CONTROLLER_REVISIONS, VOLUME_CLAIMS],
  DaemonSet: [CONTROLLER_REVISIONS],
  CronJob: [JOBS],
  Service: [ENDPOINTS, ENDPOINT_SLICES],
}

export async function play(client: KubeClient, scenario: Scenario, pace: Pace): Promise<Transcript> {
  const { metadata } = await client.create(NAMESPACES, { metadata: { generateName: `${scenario.name}-` } })
  const stage = { client, scenario, namespace: metadata.name }
  const transcript: Transcript = []
  let seen: Seen = { lines: [], pods: [] }
  for (const step of [undefined, ...scenario.steps]) {
    await (step === undefined ? apply(stage) : take(stage, step, seen.pods))
    const [before, expected] = [seen.lines, pace.expected?.[transcript.length]]
    const agrees = ({ lines }: Seen): boolean => !expected || isDeepStrictEqual(changes(before, lines), expected)
    seen = await rest(stage, pace, agrees)
    transcript.push(changes(before, seen.lines))
    if (!agrees(seen)) break
  }
  return transcript
}

export function changes(before: readonly string[], after: readonly string[]): string[] {
  const came = [...after]
  const went = before.filter((line) => !came.includes(line) || !came.splice(came.indexOf(line), 1))
  return [...went.map((line) => `- ${line}`), ...came.map((line) => `+ ${line}`)]
}

async function apply({ client, namespace, scenario }: Stage): Promise<void> {
  let first: OwnerReference | undefined
  for (const { type, metadata, spec, isOwned } of scenario.manifests) {
    const object = {
      metadata: { name: 'a', namespace, ...metadata, ...(isOwned && { ownerReferences: [first] }) },
      spec,
    }
    const created = await client.create(type, object as DraftObject)
    first ??= ownerReferenceTo(type, created)
  }
}

async function take({ client, namespace, scenario }: Stage, step: Step, pods: readonly Pod[]): Promise<void> {
  const active = pods.filter(isActive)
  if (step === 'advance') {
    const going = pods.filter(isDeleting)
    for (const pod of going) await remove(client, pod)
    for (const pod of going.length > 0 ? [] : active) await happen(client, pod, 'ready')
  } else if (step === 'overdue') {
    const body = { status: { lastScheduleTime: '2021-01-01T00:00:00Z' } }
    await client.patch(CRON_JOBS, { namespace, name: 'a' }, { type: 'merge', body }, { subresource: 'status' })
  } else if ('patch' in step) {
    await client.patch(scenario.manifests.at(-1)!.type, { namespace, name: 'a' }, { type: 'merge', body: step.patch })
  } else if (active.length > 0) await happen(client, active[(step.pick ?? 0) % active.length]!, step.pod)
}

interface Seen {
  readonly lines: readonly string[]
  /** In the order of their descriptions. */
  readonly pods: readonly Pod[]
}

async function rest(stage: Stage, { quiet, patienceMs = 0 }: Pace, agrees: (seen: Seen) => boolean): Promise<Seen> {
  await quiet()
  const deadline = Date.now() + patienceMs
  let seen = await look(stage)
  while (!agrees(seen) && Date.now() < deadline) seen = await quiet().then(() => look(stage))
  return seen
}

async function look({ client, namespace, scenario }: Stage): Promise<Seen> {
  const types = new Set([PODS, ...scenario.manifests.flatMap(({ type }) => [type, ...(DEPENDENTS[type.kind] ?? [])])])
  const lists = await Promise.all(
    [...types].map(async (type: ResourceType) => ({ type, ...(await client.list(type, { namespace })) })),
  )
  const all = lists
    .flatMap(({ type, items }) =>
      items.map((object) => ({
        type,
        object,
        line: type === PODS ? describePod(object as Pod, items as Pod[]) : describeObject(type.kind, object),
      })),
    )
    .sort((a, b) => Number(a.line > b.line) - Number(a.line < b.line))
  return {
    lines: all.map(({ line }) => line),
    pods: all.flatMap(({ type, object }) => (type === PODS ? [object as Pod] : [])),
  }
}
