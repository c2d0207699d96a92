/** A Service with a PodDisruptionBudget, and observers that record how a rollout affects it. */
import type { Node } from '../../../../src/api/builtin/node.ts'
import { PODS } from '../../../../src/api/builtin/pod.ts'
import { hasReadyCondition } from '../../../../src/api/node-facts.ts'
import { createInformer } from '../../../../src/kube/cache/informer.ts'
import { eventually } from '../../run.ts'
import { repeat } from './machines.ts'
import { addressOf, request } from './request.ts'
import type { RealNodes } from './world.ts'

export const MIN_AVAILABLE = 3
const NODE_PORT = 30080
const MANIFESTS = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 4
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: busybox:1.35
          command: [sh, -c, 'echo ok >/tmp/index.html; trap exit TERM; httpd -f -p 80 -h /tmp & wait']
          startupProbe: {tcpSocket: {port: 80}, periodSeconds: 1, failureThreshold: 60}
          lifecycle: {preStop: {sleep: {seconds: 3}}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80, nodePort: ${NODE_PORT}}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec: {minAvailable: ${MIN_AVAILABLE}, selector: {matchLabels: {app: web}}}
`

const bootOf = (node: Node | undefined) => node?.status?.nodeInfo?.bootID
const inService = (node: Node | undefined) => hasReadyCondition(node) && node?.spec?.unschedulable !== true

const ask = (node: Node) => request(addressOf(node), NODE_PORT)

export async function deployWorkload({ cluster, client, nodes, node, signal }: RealNodes) {
  await cluster.kubectl(['apply', '-f', '-'], { input: MANIFESTS })
  const pods = createInformer(client, PODS, { labelSelector: 'app=web' })
  await pods.start(signal)
  const readyPods = () => pods.list().filter((pod) => !pod.metadata.deletionTimestamp && hasReadyCondition(pod)).length

  /** Waits until the workload is healthy, then checks every change of a pod or node until the returned function is called. */
  return async function witness() {
    await eventually('the Service answers on all four nodes', 180_000, async () => {
      const answers = await Promise.all(
        nodes
          .list()
          .filter(inService)
          .map((one) => ask(one)),
      )
      return readyPods() === 4 && answers.join() === '200,200,200,200'
    })
    const seen = { requests: 0, failures: [] as string[], fewestPods: 4, mostNodesOut: 0 }
    const count = () => {
      seen.fewestPods = Math.min(seen.fewestPods, readyPods())
      seen.mostNodesOut = Math.max(seen.mostNodesOut, nodes.list().filter((one) => !inService(one)).length)
    }
    // As with a load balancer, a booted node gets traffic after its first successful response. The health port of kube-proxy cannot signal
    // that moment, because it returns 200 before the first rules are written. A request is never retried.
    const serving = new Set(nodes.list().map(bootOf))
    const call = async (one: Node) => {
      const answer = await ask(one)
      const now = node(one.metadata.name)
      if (!inService(now) || bootOf(now) !== bootOf(one)) return
      if (answer === '200') serving.add(bootOf(one))
      if (!serving.has(bootOf(one))) return
      seen.requests += 1
      if (answer !== '200') seen.failures.push(`${new Date().toISOString()} ${one.metadata.name}: ${answer}`)
    }
    const stops = [
      pods.on(count),
      nodes.on(count),
      repeat(200, async () => {
        await Promise.all(nodes.list().filter(inService).map(call))
      }),
    ]
    return {
      seen,
      async stop() {
        for (const stop of stops) await stop()
      },
    }
  }
}
