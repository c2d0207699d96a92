/**
 * Kobe's process in the container of a member with `workloads: containers`. It runs the API server, the
 * controllers and DNS beside a real kubelet and kube-proxy. Nothing is restarted: if a part fails, the container ends.
 */

import { randomUUID } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { dirname } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { findCondition } from '../api/builtin/common.ts'
import { SERVICES } from '../api/builtin/core.ts'
import { NODE_CONTAINER } from '../backends/embedded/records/member-record.ts'
import type { NodeStart } from '../backends/embedded/records/node-link.ts'
import { errorMessage } from '../base/error-message.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { createKubeClient } from '../kube/client/kube-client.ts'
import { type Log, silentLog } from '../kube/log.ts'
import { createNodeLifecycleController, createPodCollector } from '../simulation/node-lifecycle/controller.ts'
import { createScheduler } from '../simulation/scheduler/controller.ts'
import { resolveTimings } from '../simulation/timings.ts'
import { createResponder } from '../vkobe/syncer/dns/responder.ts'
import { serveDns } from '../vkobe/syncer/dns/server.ts'
import type { HostDns } from '../vkobe/syncer/dns/upstream.ts'
import { readHostDns } from '../vkobe/syncer/dns/upstream.ts'
import { zoneOf } from '../vkobe/syncer/dns/zone.ts'
import type { ManagerDeps } from '../workload-controllers/engine/deps.ts'
import type { ManagedController } from '../workload-controllers/engine/planned-controller.ts'
import { createManager, WORKLOAD_CONTROLLERS } from '../workload-controllers/manager.ts'
import { runSigner } from '../workload-controllers/signer.ts'
import { DNS_SERVICE, startApiServer } from './api-server.ts'
import { serveImages } from './image-server.ts'
import { JobReview } from './job-review.ts'
import { serveLink } from './link.ts'
import { CLUSTER_DOMAIN, importPauseImage, startNodePrograms } from './programs.ts'
import { serviceRangeWithout } from './service-range.ts'
import { createVolumeControllers } from './volumes.ts'

/** Those of Kubernetes, because a real kubelet reports less often than a simulated one. */
const TIMINGS = { nodeGraceMs: 50_000, orphanGraceMs: 40_000 }

const report = (fields: object, message: string): boolean =>
  process.stderr.write(`${message}: ${'err' in fields ? errorMessage(fields.err) : JSON.stringify(fields)}\n`)
const log: Log = { ...silentLog, warn: report, error: report, child: () => log }

/** The start script passes the last line on as the cause. */
function fail(error: unknown): never {
  process.stderr.write(`${errorMessage(error).trim().replaceAll('\n', ' ')}\n`)
  process.exit(1)
}

async function startNode(settings: NodeStart): Promise<void> {
  for (const [path, text] of Object.entries(settings.files)) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text, { mode: 0o600 })
  }
  const { name } = settings.record
  const address = networkInterfaces()['eth0']?.find(({ family }) => family === 'IPv4')?.address
  if (address === undefined) throw new Error("the engine's default network gave the container no IPv4 address")
  const services = serviceRangeWithout([address, ...readHostDns().resolvers.map((resolver) => resolver.address)])
  const review = new JobReview(settings)
  const [node] = await Promise.all([startApiServer(settings, { address, services }, review, log), importPauseImage()])
  startNodePrograms(node, fail)
  const clientOf = (component: string): KubeClient =>
    createKubeClient({ kubeconfig: node.kubeconfigOf(component), userAgent: 'kobe-controllers' })
  const { deps, signal, start } = createManager({ client: clientOf('manager'), log })
  await deps.client.create(SERVICES, { ...DNS_SERVICE, spec: { ...DNS_SERVICE.spec, clusterIP: services.dns } })
  const zone = zoneOf(CLUSTER_DOMAIN, deps.caches.services, deps.caches.slices)
  await start(createControllers(deps, clientOf))
  runSigner({ client: clientOf('signer'), log, signal }, () => node.pki).catch(fail)
  const host: HostDns = {
    // The engine changes the resolver when the node joins another network.
    get resolvers() {
      return readHostDns().resolvers
    },
    // There is no host cluster whose names would have to be hidden.
    domain: 'invalid',
    node: { name, address },
  }
  await Promise.all([
    serveDns(createResponder(zone, host, log), { address, port: 53 }, log, signal),
    serveImages(node.pki),
    review.follow(deps, signal),
  ])
  await untilNodeReady(deps, name)
}

function createControllers(deps: ManagerDeps, clientOf: (component: string) => KubeClient): ManagedController[] {
  const shared = {
    ...deps,
    checks: { strict: true, assumePresent: [] },
    timings: resolveTimings(TIMINGS),
    uuid: randomUUID,
  }
  const depsOf = (component: string): typeof shared => ({ ...shared, client: clientOf(component) })
  const creators = {
    ...WORKLOAD_CONTROLLERS,
    scheduler: createScheduler,
    nodes: createNodeLifecycleController,
    podCollector: createPodCollector,
  }
  return [
    ...Object.entries(creators).map(([component, create]) => create(depsOf(component))),
    ...createVolumeControllers(depsOf('volumes')),
  ]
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
serveLink(startNode, fail)
