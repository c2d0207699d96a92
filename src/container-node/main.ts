/**
 * Kobe's process in the container of a member with `workloads: containers`: `main.ts <launch id>`. It runs the API server, the
 * controllers and DNS beside a real kubelet and kube-proxy. Nothing is restarted: if a part fails, the container ends.
 */

import { randomUUID } from 'node:crypto'
import { networkInterfaces } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'
import { findCondition } from '../api/builtin/common.ts'
import { SERVICES } from '../api/builtin/core.ts'
import { openMemberFolder } from '../backends/embedded/records/member-folder.ts'
import { NODE_CONTAINER } from '../backends/embedded/records/member-record.ts'
import { errorMessage } from '../base/error-message.ts'
import { createKubeClient } from '../kube/client/kube-client.ts'
import { type Log, silentLog } from '../kube/log.ts'
import { createNodeLifecycleController, createPodCollector } from '../simulation/node-lifecycle/controller.ts'
import { createScheduler } from '../simulation/scheduler/controller.ts'
import { resolveTimings } from '../simulation/timings.ts'
import { createResponder } from '../vkobe/syncer/dns/responder.ts'
import { serveDns } from '../vkobe/syncer/dns/server.ts'
import { readHostDns } from '../vkobe/syncer/dns/upstream.ts'
import { zoneOf } from '../vkobe/syncer/dns/zone.ts'
import type { ManagerDeps } from '../workload-controllers/engine/deps.ts'
import { createManager, WORKLOAD_CONTROLLERS } from '../workload-controllers/manager.ts'
import { runSigner } from '../workload-controllers/signer.ts'
import { CLUSTER_DOMAIN, DNS_SERVICE, startApiServer } from './api-server.ts'
import { serveImages } from './image-server.ts'
import { importPauseImage, startNodePrograms } from './programs.ts'
import { createVolumeControllers } from './volumes.ts'

const CHECK_EVERY_MS = 2_000
/** Those of Kubernetes, because a real kubelet reports less often than a simulated one. */
const TIMINGS = { nodeGraceMs: 50_000, orphanGraceMs: 40_000 }
const folder = openMemberFolder(NODE_CONTAINER.folder)

const report = (fields: object, message: string): boolean =>
  process.stderr.write(`${message}: ${'err' in fields ? errorMessage(fields.err) : JSON.stringify(fields)}\n`)
const log: Log = { ...silentLog, warn: report, error: report, child: () => log }

/** The start script passes the last line on as the cause. */
function fail(error: unknown): never {
  process.stderr.write(`${errorMessage(error).trim().replaceAll('\n', ' ')}\n`)
  process.exit(1)
}

async function currentRecord() {
  const record = await folder.readRecord()
  if (record === undefined || record.launch?.id !== process.argv[2]) fail("the member's folder is gone")
  return record
}

async function main(): Promise<void> {
  const record = await currentRecord()
  // A record that cannot be read just now is no reason to lose the cluster.
  setInterval(() => currentRecord().catch((err: unknown) => report({ err }, 'cannot read the record')), CHECK_EVERY_MS)
  const address = networkInterfaces()['eth0']?.find(({ family }) => family === 'IPv4')?.address
  if (address === undefined) throw new Error("the engine's default network gave the container no IPv4 address")
  const [node] = await Promise.all([startApiServer(record, await folder.readPki(), address, log), importPauseImage()])
  startNodePrograms(node, fail)
  const client = createKubeClient({ kubeconfig: node.kubeconfig, userAgent: 'kobe-controllers' })
  await client.create(SERVICES, DNS_SERVICE)
  const { deps, signal, start } = createManager({ client, log })
  const zone = zoneOf(CLUSTER_DOMAIN, deps.caches.services, deps.caches.slices)
  const extended = {
    ...deps,
    checks: { strict: true, assumePresent: [] },
    timings: resolveTimings(TIMINGS),
    uuid: randomUUID,
  }
  await start([
    ...Object.values(WORKLOAD_CONTROLLERS).map((create) => create(deps)),
    ...[createScheduler, createNodeLifecycleController, createPodCollector].map((create) => create(extended)),
    ...createVolumeControllers(deps),
  ])
  runSigner({ client, log, signal }, () => node.pki).catch(fail)
  // There is no host cluster whose names would have to be hidden.
  const responder = createResponder(zone, { ...readHostDns(), domain: 'invalid' }, log)
  await Promise.all([serveDns(responder, { address, port: 53 }, log, signal), serveImages(node.pki)])
  await untilNodeReady(deps, record.name)
  process.stdout.write('ready\n')
}

/** Gives up before the launcher does, which could not say why. */
async function untilNodeReady({ caches }: ManagerDeps, name: string): Promise<void> {
  const ready = () => findCondition(caches.nodes.get(undefined, name)?.status?.conditions, 'Ready')
  while (ready()?.status !== 'True') {
    if (performance.now() > NODE_CONTAINER.startTimeoutMs * 0.8)
      throw new Error(`the node is not Ready: ${ready()?.message ?? 'the kubelet has not registered it'}`)
    await pause(20)
  }
}

process.on('uncaughtException', fail)
main().catch(fail)
