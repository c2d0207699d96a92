/**
 * Prepares the nodes, addresses and certificates of a member that runs in a container. This step is shared by Kobe's
 * own control plane and the upstream one.
 */

import { networkInterfaces } from 'node:os'
import { setTimeout as pause } from 'node:timers/promises'
import { errorMessage } from '../../../base/error-message.ts'
import { readHostDns } from '../../../embedded-kubernetes/cluster-dns/upstream.ts'
import type { ManagerDeps } from '../../../embedded-kubernetes/workload-controllers/engine/deps.ts'
import type { ManagedController } from '../../../embedded-kubernetes/workload-controllers/engine/planned-controller.ts'
import { createPki, issueServingCertificate, type Pki } from '../../../pki/index.ts'
import { type MemberRecord, NODE_CONTAINER } from '../records/member-record.ts'
import type { NodeStart } from '../records/node-link.ts'
import { startPollMs } from '../records/node-link.ts'
import { reportAwaited } from './link.ts'
import { type ServiceRange, serviceRangeWithout } from './service-range.ts'

export const CLUSTER_DOMAIN = 'cluster.local'
/** The Service through which the API server reaches the aggregated APIs that this process serves. */
export const OWN_SERVICE = { namespace: 'kube-system', name: 'kobe-node' } as const

const API_NAMES = ['', '.default', '.default.svc', `.default.svc.${CLUSTER_DOMAIN}`].map((rest) => `kubernetes${rest}`)

export interface Machine {
  readonly name: string
  /** The node's number. The control node, which is the container itself, is 0, and the workers count from 1. */
  readonly index: number
  readonly address: string
  readonly podRange: string
  /** The path at which this process sees the node's root folder. */
  readonly root: string
  /** The path at which this process sees the node's settings folder, `/run/kobe`. */
  readonly settings: string
}

export interface Cluster {
  readonly record: MemberRecord
  readonly isUpstream: boolean
  readonly control: Machine
  readonly workers: readonly Machine[]
  readonly machines: readonly Machine[]
  readonly services: ServiceRange
  /** The member's certificates. The serving certificate is valid for the addresses of all nodes. */
  readonly pki: Pki
  /** The client identity that the API server presents to aggregated APIs. */
  readonly frontProxy: Readonly<Record<'user' | 'ca' | 'cert' | 'key', string>>
}

export interface NodeControlPlane {
  /** Returns the kubeconfig of a component on a node, such as `kubelet` or `kube-proxy`. The component `manager` is this process. */
  kubeconfigOf(component: string, machine: Machine): Promise<string>
  /** Returns the controllers that run in this process. */
  controllers(deps: ManagerDeps, signal: AbortSignal): ManagedController[]
}

function machineAt(index: number, name: string, address: string): Machine {
  const folder = `/var/lib/machines/${name}`
  const paths =
    index === 0 ? { root: '/', settings: '/run/kobe' } : { root: `${folder}/root`, settings: `${folder}/settings` }
  return { name, index, address, podRange: `10.244.${index}.0/24`, ...paths }
}

export async function prepareCluster({ record, pki }: NodeStart): Promise<Cluster> {
  const address = networkInterfaces()['eth0']?.find(({ family }) => family === 'IPv4')?.address
  if (address === undefined) throw new Error("the engine's default network gave the container no IPv4 address")
  const { upstream } = record.node ?? {}
  const control = machineAt(0, record.name, address)
  const workers = Array.from({ length: upstream?.workers ?? 0 }, (_, at) =>
    machineAt(at + 1, `worker-${at + 1}`, `10.245.0.${at + 11}`),
  )
  const machines = [control, ...workers]
  const services = serviceRangeWithout(
    [address, ...readHostDns().resolvers.map((one) => one.address)],
    upstream ? 16 : 12,
  )
  const hosts = [
    ...machines.flatMap((one) => [one.name, one.address]),
    services.apiServer,
    ...API_NAMES,
    `${OWN_SERVICE.name}.${OWN_SERVICE.namespace}.svc`,
  ]
  const [tls, front] = await Promise.all([
    issueServingCertificate({ ...pki, hosts }),
    createPki({ commonName: 'front-proxy', hosts: [] }),
  ])
  return {
    record,
    isUpstream: upstream !== undefined,
    control,
    workers,
    machines,
    services,
    pki: { ...pki, servingCert: tls.cert, servingKey: tls.key },
    frontProxy: { user: 'kubernetes-admin', ca: front.caCert, cert: front.adminCert, key: front.adminKey },
  }
}

/**
 * Repeats `check` until it stops throwing. It gives up once this process has run for 80 percent of the start timeout.
 * The user then usually sees this error rather than the launcher's timeout, which names only the step.
 */
export async function untilStarted(what: string, check: () => unknown): Promise<void> {
  reportAwaited(what)
  for (;;) {
    try {
      await check()
      return
    } catch (cause) {
      if (performance.now() > NODE_CONTAINER.startTimeoutMs * 0.8)
        throw new Error(`${what} is not ready: ${errorMessage(cause)}`, { cause })
      await pause(startPollMs(100, performance.now()))
    }
  }
}
