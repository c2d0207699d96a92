/**
 * Checks gates in the listed order, and stops at the first that does not pass. A gate that has passed is not checked again while later
 * gates or bootstraps are still pending.
 */

import { DAEMON_SETS, DEPLOYMENTS } from '../../../../api/builtin/apps.ts'
import { ENDPOINTS } from '../../../../api/builtin/core.ts'
import { CUSTOM_RESOURCE_DEFINITIONS } from '../../../../api/builtin/extensions.ts'
import { NODES, type Node } from '../../../../api/builtin/node.ts'
import { hasReadyCondition, isControlNode } from '../../../../api/node-facts.ts'
import { GATE_DEFINITIONS, type GateType, type ReadinessGate } from '../../../../api/v1alpha1/pool-policy.ts'
import { getIfPresent } from '../../../../kube/get-if-present.ts'
import { shownUrl } from '../../../../net/request.ts'
import type { SetupContext } from '../setup-context.ts'
import { DONE, failed, runStep, type StepResult, waiting } from '../step-result.ts'
import { because, workloadTrouble } from '../workload-trouble.ts'
import { DEFAULT_NAMESPACE, type Gate } from './gate.ts'
import { inClusterToken } from './in-cluster-token.ts'
import { schedulingProbe } from './scheduling-probe.ts'

/** Passes when a GET from the operator returns 2xx. The URL must follow the same rules as an addon's. */
const urlHealthy: Gate = async ({ fetch }, { url = '' }) => {
  const shown = shownUrl(url)
  const result = await fetch(url, { read: 'head' })
  if (result.state === 'refused') return failed(`${shown} is refused: ${result.reason}`)
  if (result.state === 'unreachable') return waiting(`${shown} does not answer: ${result.reason}`)
  return result.status >= 200 && result.status < 300 ? DONE : waiting(`${shown} answers ${result.status}, not 2xx`)
}

/** Passes when at least `count` nodes are Ready. */
const nodesReady: Gate = async ({ client }, { count = 1 }) =>
  enoughReady((await client.list(NODES)).items, count, 'nodes')

/** Passes when at least `count` nodes without a role of the control plane are Ready. */
const workersReady: Gate = async ({ client }, { count = 1 }) => {
  const workers = (await client.list(NODES)).items.filter((node) => !isControlNode(node))
  return enoughReady(workers, count, 'workers')
}

function enoughReady(nodes: readonly Node[], count: number, noun: string): StepResult {
  const ready = nodes.filter(hasReadyCondition).length
  return ready >= count
    ? DONE
    : waiting(because(`${ready} of ${count} ${noun} Ready`, nodes.map(nodeTrouble).find(Boolean)))
}

function nodeTrouble({ metadata, status }: Node): string | undefined {
  const unready = status?.conditions?.find((condition) => condition.type === 'Ready' && condition.status !== 'True')
  return unready?.message && `node ${metadata.name}: ${unready.message}`
}

/** The conventional name of a cluster's DNS service, whatever program serves it. */
const DNS_SERVICE = 'kube-dns'

/** Matches the error of an image pull whose DNS lookup got no answer, as worded by Go's resolver and by musl's. */
const UNANSWERED_LOOKUP = /lookup \S+( on \S+)?: (.*i\/o timeout|Try again)/
const ALLOW_DNS =
  "The member's nodes get no answer from their DNS server. In a k3s pool, allow port 53 of the host's resolver in spec.backend.k3s.allowEgress"

/** Passes when the DNS service has at least one ready address. */
const dnsHealthy: Gate = async ({ client }, { namespace = DEFAULT_NAMESPACE }) => {
  const endpoints = await getIfPresent(client, ENDPOINTS, { name: DNS_SERVICE, namespace })
  if (endpoints === undefined) return waiting(`Endpoints ${namespace}/${DNS_SERVICE} does not exist`)
  const ready = (endpoints.subsets ?? []).reduce((sum, { addresses }) => sum + (addresses?.length ?? 0), 0)
  if (ready > 0) return DONE
  const server = await getIfPresent(client, DEPLOYMENTS, { name: 'coredns', namespace })
  const cause = server && (await workloadTrouble(client, server))
  const message = because(`Endpoints ${namespace}/${DNS_SERVICE} has 0 ready addresses, 1 is wanted`, cause)
  return waiting(UNANSWERED_LOOKUP.test(cause ?? '') ? `${message}. ${ALLOW_DNS}` : message)
}

/** Passes when the Deployment has at least one ready replica. */
const deploymentReady: Gate = async ({ client }, { name = '', namespace = '' }) => {
  const deployment = await getIfPresent(client, DEPLOYMENTS, { name, namespace })
  if (deployment === undefined) return waiting(`Deployment ${namespace}/${name} does not exist`)
  const { spec, status } = deployment
  const ready = status?.readyReplicas ?? 0
  if (ready > 0) return DONE
  const rejected = status?.conditions?.find(({ type }) => type === 'ReplicaFailure')?.message
  const cause = rejected ?? (await workloadTrouble(client, deployment))
  return waiting(because(`${ready} of ${spec?.replicas ?? 1} replicas of Deployment ${namespace}/${name} ready`, cause))
}

/** Passes when the DaemonSet has at least one desired pod and all of its pods are ready. */
const daemonSetReady: Gate = async ({ client }, { name = '', namespace = '' }) => {
  const daemonSet = await getIfPresent(client, DAEMON_SETS, { name, namespace })
  if (daemonSet === undefined) return waiting(`DaemonSet ${namespace}/${name} does not exist`)
  const { status } = daemonSet
  const ready = status?.numberReady ?? 0
  const desired = status?.desiredNumberScheduled ?? 0
  if (desired > 0 && ready >= desired) return DONE
  const cause = await workloadTrouble(client, daemonSet)
  return waiting(because(`${ready} of ${desired} pods of DaemonSet ${namespace}/${name} ready`, cause))
}

/** Passes when the named CustomResourceDefinition exists. */
const crdExists: Gate = async ({ client }, { name = '' }) => {
  const definition = await getIfPresent(client, CUSTOM_RESOURCE_DEFINITIONS, { name })
  return definition === undefined ? waiting(`CustomResourceDefinition ${name} does not exist`) : DONE
}

/** Always passes, because gates are checked only after all addons are applied. */
const addonsReady: Gate = async () => DONE

const GATES: Readonly<Record<GateType, Gate>> = {
  AddonsReady: addonsReady,
  CRDExists: crdExists,
  NodesReady: nodesReady,
  WorkersReady: workersReady,
  DeploymentReady: deploymentReady,
  DaemonSetReady: daemonSetReady,
  URLHealthy: urlHealthy,
  SchedulingProbe: schedulingProbe,
  DNSHealthy: dnsHealthy,
  InClusterToken: inClusterToken,
}

export async function checkGates(context: SetupContext): Promise<StepResult> {
  for (const [index, gate] of context.request.readinessGates.entries()) {
    const result = await checkOnce(context, index, gate)
    if (result.state !== 'done') return result
  }
  return DONE
}

async function checkOnce(context: SetupContext, index: number, gate: ReadinessGate): Promise<StepResult> {
  const { guest, fetch, request } = context
  const key = `gate/${index}/${JSON.stringify(gate)}`
  if (guest.done.has(key)) return DONE
  const what = `gate ${gate.type}`
  const run = GATES[gate.type]
  const result = await runStep(what, async () => {
    const answer = await run({ client: guest.client, fetch, instance: request.name }, gate)
    return answer.state === 'done' ? answer : { ...answer, message: `${what}: ${answer.message}` }
  })
  if (result.state === 'done') guest.done.add(key)
  return result
}

/**
 * Returns a message if the backend does not support one of the gates, or if a gate lacks a required field. This is
 * checked before any setup starts.
 */
export function impossibleGate(gates: readonly ReadinessGate[], supported: ReadonlySet<string>): string | undefined {
  for (const gate of gates) {
    if (!supported.has(gate.type)) return `gate ${gate.type} can never pass on this backend`
    const missing = GATE_DEFINITIONS[gate.type].required.find((field) => gate[field] === undefined)
    if (missing !== undefined) return `gate ${gate.type} needs the field ${missing}`
  }
  return undefined
}
