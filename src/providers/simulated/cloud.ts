/**
 * Runs the simulated cloud behind simulated nodes. It completes, after a delay, the requests that are recorded in one
 * ConfigMap:
 *
 * | machine | what happens to its Node | result |
 * |---|---|---|
 * | Stopping | it loses power, and the simulated kubelet stops reporting | Stopped |
 * | Starting | it gets power, and the kubelet boots with a new boot ID | Running |
 * | Creating | it is created | Running |
 * | Terminating | it is deleted | gone |
 * | upgrading | it reports the new kubelet version | Running |
 *
 * The Node is changed before the record, so a crash in between only repeats a change. Machines without a Node, such as
 * those of an external etcd, have only their record. All state is in the ConfigMap and the Nodes.
 */

import { CONFIG_MAPS, type ConfigMap } from '../../api/builtin/core.ts'
import { createInformer } from '../../kube/cache/informer.ts'
import type { KubeClient, ObjectRef } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { createController } from '../../kube/controller/controller.ts'
import { type Log, silentLog } from '../../kube/log.ts'
import { advance, dueAt, isListed, type MachineRecord } from './machine-life.ts'
import { recordsOf, stateOf, updateMachineMap } from './machine-map.ts'
import { createNodePower, NOT_YET, type NodePower } from './node-power.ts'
import { launchMissing } from './record-groups.ts'
import { type CloudScript, scriptOf } from './script.ts'

interface SimulatedCloudOptions {
  /** The client of the API server that holds the ConfigMap. */
  readonly client: KubeClient
  readonly configMap: Required<ObjectRef>
  readonly clock: Clock
  readonly log?: Log
}

export interface SimulatedCloud {
  /** Stops the cloud. Machines keep their state, and pending requests continue when the cloud is started again. */
  stop(): Promise<void>
}

/** Poll interval for a Node that is powering off. */
const LOOK_AGAIN_MS = 50

export async function startSimulatedCloud(options: SimulatedCloudOptions): Promise<SimulatedCloud> {
  const { client, configMap: ref, clock, log = silentLog } = options
  const stopping = new AbortController()
  const { signal } = stopping
  const maps = createInformer(client, CONFIG_MAPS, {
    namespace: ref.namespace,
    fieldSelector: `metadata.name=${ref.name}`,
    clock,
    log,
  })
  const power = createNodePower(client)
  const controller = createController(
    { clock, log },
    {
      name: 'simulated-cloud',
      concurrency: 1,
      subjects: maps,
      reconcile: async (present) => ({ requeueAfterMs: await pass({ client, ref, power, clock }, present) }),
    },
  )
  await maps.start(signal)
  const running = controller.run(signal)
  return {
    async stop() {
      stopping.abort()
      await Promise.all([running, maps.stopped()])
    },
  }
}

interface Pass {
  readonly client: KubeClient
  readonly ref: ObjectRef
  readonly power: NodePower
  readonly clock: Clock
}

type Changes = Map<string, { readonly from: MachineRecord; readonly to: MachineRecord | undefined }>

/** Advances every machine whose request is due. Returns the delay until the next one is due, or undefined if none is pending. */
async function pass(on: Pass, configMap: ConfigMap): Promise<number | undefined> {
  const script = scriptOf(configMap)
  const changes: Changes = new Map()
  const waits: number[] = []
  for (const [name, record] of recordsOf(configMap)) {
    const wait = await machinePass(on, script, { name, record, changes })
    if (wait !== undefined) waits.push(wait)
  }
  if (changes.size > 0) await write(on.client, on.ref, changes)
  const launch = (present: ConfigMap) => launchMissing(stateOf(present), scriptOf(present), on.clock.now())
  if (launch(configMap).records !== undefined) await updateMachineMap(on.client, on.ref, launch)
  return waits.length === 0 ? undefined : Math.max(1, Math.min(...waits))
}

async function machinePass(
  { power, clock }: Pass,
  script: CloudScript,
  { name, record, changes }: { name: string; record: MachineRecord; changes: Changes },
): Promise<number | undefined> {
  const due = dueAt(record, script.times)
  if (due === undefined || script.isStuck(name)) return undefined
  const now = clock.now()
  const to = advance(name, record, { times: script.times, troubles: script, now })
  if (to === record) return due - now
  if ((await carryOut(power, script, { name, record, to })) === NOT_YET) return LOOK_AGAIN_MS
  changes.set(name, { from: record, to })
  return undefined
}

interface Step {
  readonly name: string
  readonly record: MachineRecord
  readonly to: MachineRecord | undefined
}

async function carryOut(power: NodePower, script: CloudScript, { name, record, to }: Step): Promise<unknown> {
  if (record.node === undefined) return undefined
  if (to === undefined) return await power.remove(record.node)
  if (to.state === 'Stopped' && record.state === 'Stopping') return await power.off(record.node)
  if (to.version !== undefined && to.version !== record.version) return await power.upgrade(record.node, to.version)
  if (to.state !== 'Running' || record.state === 'Running') return undefined
  return await power.on(record.node, { neverReady: isListed(script.neverReturns, name, to), machine: to })
}

/** Stores the changes, but skips a machine whose record has changed since it was read. The next reconcile handles that newer request. */
async function write(client: KubeClient, ref: ObjectRef, changes: Changes): Promise<void> {
  await updateMachineMap(client, ref, (configMap) => {
    const records = recordsOf(configMap)
    const unchanged = [...changes].filter(
      ([name, { from }]) => JSON.stringify(records.get(name)) === JSON.stringify(from),
    )
    return { records: new Map(unchanged.map(([name, { to }]) => [name, to])) }
  })
}
