/**
 * Calls each service ten times a second, whether or not earlier requests have been answered. It runs in the network of a node.
 * It prints `ready` once every service answers, and its counts as JSON after SIGTERM.
 * It also serves the status and latency of its requests to Prometheus, as an ingress controller would.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { Counter, Histogram, register } from 'prom-client'
import { NODES, type Node } from '../../../../src/api/builtin/node.ts'
import { createInformer } from '../../../../src/kube/cache/informer.ts'
import { createKubeClient } from '../../../../src/kube/client/kube-client.ts'
import { eventually } from '../../run.ts'
import { addressOf, request } from './request.ts'

export interface LoopSettings {
  readonly kubeconfigPath: string
  readonly ownNode: string
  readonly port: number
  readonly metrics: { readonly host: string; readonly port: number }
  /** A service without a cluster IP is called on the other nodes in turn, as by an external load balancer. */
  readonly services: readonly { readonly name: string; readonly clusterIp?: string | undefined }[]
}

export interface Calls {
  readonly name: string
  requests: number
  readonly failures: string[]
}

const INTERVAL_MS = 100
const MAX_RUN_MS = 900_000
const EXCLUDED = 'node.kubernetes.io/exclude-from-external-load-balancers'

const { kubeconfigPath, ownNode, port, metrics, services }: LoopSettings = JSON.parse(process.argv[2]!)
const deadline = AbortSignal.timeout(MAX_RUN_MS)
const nodes = createInformer(createKubeClient({ kubeconfigPath }), NODES)
await nodes.start(deadline)

// A new node joins the load balancer with its first answer. After that only the label counts: a health check would hide a node that
// is stopped or given back too early.
const joined = new Set<string>()
const hasJoined = ({ metadata }: Node) => joined.has(metadata.uid)
const candidates = () =>
  nodes
    .list()
    .filter(({ metadata, status }) => metadata.name !== ownNode && status?.addresses)
    .filter(({ metadata }) => metadata.labels?.[EXCLUDED] === undefined)

async function admitNodes(): Promise<boolean> {
  const admit = async (node: Node) => (await request(addressOf(node), port)) === '200' && joined.add(node.metadata.uid)
  await Promise.all(candidates().map((node) => hasJoined(node) || admit(node)))
  return candidates().every(hasJoined)
}

async function callNextNode(turn: number): Promise<string> {
  const backends = candidates().filter(hasJoined)
  const node = backends[turn % backends.length]
  const [answer] = await Promise.all([node && request(addressOf(node), port), admitNodes()])
  if (node === undefined) return 'the load balancer has no node'
  return answer === '200' ? answer : `${node.metadata.name}: ${answer}`
}

const answers = new Counter({ name: 'http_requests_total', help: 'Requests.', labelNames: ['service', 'code'] })
const latency = new Histogram({ name: 'http_request_duration_seconds', help: 'Latency.', labelNames: ['service'] })
createServer(async (_, response) => response.end(await register.metrics())).listen(metrics)

async function call(service: (typeof counts)[number]): Promise<void> {
  const at = new Date().toISOString()
  service.requests += 1
  const stopTimer = latency.startTimer({ service: service.name })
  const answer = await (service.clusterIp ? request(service.clusterIp, port) : callNextNode(service.requests))
  stopTimer()
  answers.inc({ service: service.name, code: answer === '200' ? answer : '502' })
  if (answer !== '200') service.failures.push(`${at} ${answer}`)
}

for (const { name, clusterIp } of services)
  await eventually(`${name} answers`, 60_000, async () =>
    clusterIp ? (await request(clusterIp, port)) === '200' : await admitNodes(),
  )

const counts = services.map((service) => ({ ...service, requests: 0, failures: [] as string[] }))
const calls: Promise<void>[] = []
const timer = setInterval(() => calls.push(...counts.map(call)), INTERVAL_MS)
const stopped = once(process, 'SIGTERM', { signal: deadline })
process.stdout.write('ready\n')
await stopped
clearInterval(timer)
await Promise.all(calls)
process.stdout.write(JSON.stringify(counts satisfies Calls[]), () => process.exit())
