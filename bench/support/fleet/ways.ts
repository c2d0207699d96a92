/** The ways to take every node of a fleet: Kobe's two commands, and the two loops around `kubectl drain` that people write. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { withNodeOperationDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { endPod } from '../../../src/controllers/node-operation/drain/evict.ts'
import { refOfPod } from '../../../src/core/drain/pod.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { isReady, type Stored } from '../../../test/explore/clusters/api-server.ts'
import { isDaemon } from '../../../test/explore/clusters/course.ts'
import { CLUSTER, startOperator } from '../../../test/explore/clusters/run-scenario.ts'
import { runVirtually } from '../../../test/support/harness/virtual-run.ts'
import { type Fleet, WORKERS } from './fleet.ts'

const STEP_MS = 2_000
const REBOOT_MS = 20_000
const RETRY_MS = 5_000
const MAX_RUN_MS = 6 * 3_600_000

/** Called every two seconds with the operation's status, which a loop does not have. */
export type Sample = (status: Stored) => void

/** Returns the last status of the operation. */
export type Way = (fleet: Fleet, sample: Sample) => Promise<Stored>

export async function patchAndReboot({ api, clock, workMs }: Fleet, name: string): Promise<0> {
  const power = (state: string) =>
    api.patch(NODES, { name }, { metadata: { annotations: { [NODE_ANNOTATIONS.power]: state } } })
  await clock.after((workMs[Number(name.split('-').at(-1)) - 1] ?? 0) - REBOOT_MS)
  power('off')
  await clock.after(REBOOT_MS)
  power('on')
  return 0
}

async function drainAndPatch(fleet: Fleet, name: string): Promise<void> {
  const { api, clock } = fleet
  const pods = (): Stored[] => api.all(PODS).filter((pod) => pod.spec.nodeName === name && !isDaemon(pod))
  const bootId = (): string => api.get(NODES, { name }).status.nodeInfo.bootID
  const before = bootId()
  api.patch(NODES, { name }, { spec: { unschedulable: true } })
  for (let waitedMs = 0; pods().length > 0; waitedMs += 1000) {
    for (const pod of waitedMs % RETRY_MS === 0 ? pods() : [])
      if (!pod.metadata.deletionTimestamp) await endPod(api.client(), { kind: 'Evict', pod: refOfPod(pod) })
    await clock.after(1000)
  }
  await patchAndReboot(fleet, name)
  while (bootId() === before || !isReady(api.get(NODES, { name }))) await clock.after(1000)
  api.patch(NODES, { name }, { spec: { unschedulable: null } })
}

async function driven({ clock }: Fleet, sample: Sample, work: Promise<unknown>): Promise<Stored> {
  let isDone = false
  const ended = work.finally(() => {
    isDone = true
  })
  for (const deadline = clock.now() + MAX_RUN_MS; !isDone; await clock.advance(STEP_MS)) {
    if (clock.now() > deadline) return { phase: 'Hung' }
    sample({})
  }
  await ended
  return { phase: 'Succeeded' }
}

const workers = (): string[] => Array.from({ length: WORKERS }, (_, at) => `worker-${at + 1}`)

export const WAYS = {
  slidingLoop(fleet, sample) {
    const queue = workers()
    const lane = async (): Promise<void> => {
      for (let name = queue.shift(); name !== undefined; name = queue.shift()) await drainAndPatch(fleet, name)
    }
    return driven(fleet, sample, Promise.all(Array.from({ length: fleet.places }, lane)))
  },
  batchLoop(fleet, sample) {
    const batches = async (): Promise<void> => {
      for (const queue = workers(); queue.length > 0;)
        await Promise.all(queue.splice(0, fleet.places).map((name) => drainAndPatch(fleet, name)))
    }
    return driven(fleet, sample, batches())
  },
  maintain: (fleet, sample) =>
    runVirtually(fleet, {
      options: { maxUnavailable: fleet.places, reboots: true },
      command: (name) => patchAndReboot(fleet, name),
      diesWhen: (status) => sample(status) ?? false,
    }),
  async rotation(fleet, sample) {
    const { api, clock, workMs } = fleet
    let joined = 0
    api.listeners.push(({ type, object: { kind, metadata } }) => {
      if (type !== 'ADDED' || kind !== 'Node') return
      const annotations = { [NODE_ANNOTATIONS.readyDelay]: `${workMs[joined++ % WORKERS]}ms` }
      queueMicrotask(() => api.patch(NODES, { name: metadata.name }, { metadata: { annotations } }))
    })
    const stop = startOperator(fleet)
    await clock.advance(5_000)
    const ref = { name: 'rotation', namespace: CLUSTER.namespace }
    const spec = { type: 'Rollout', strategy: 'Replace', clusterRef: { name: CLUSTER.name } } as const
    api.create(NODE_OPERATIONS, withNodeOperationDefaults({ metadata: ref, spec }))
    for (const deadline = clock.now() + MAX_RUN_MS; ; await clock.advance(STEP_MS)) {
      const { status = {} } = api.get(NODE_OPERATIONS, ref)
      sample(status)
      if (!status.finishedAt && status.phase !== 'Frozen' && clock.now() < deadline) continue
      stop()
      return status
    }
  },
} as const satisfies Record<string, Way>
