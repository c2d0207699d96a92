/** Adds what pods need to the API in memory: admission, graceful deletion, bindings and evictions. */

import { LEASES, NODE_LEASE_NAMESPACE } from '../../../src/api/builtin/coordination.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { apiVersionOf, type ResourceType } from '../../../src/api/resource.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { selectorMatches } from '../../../src/base/label-selector.ts'
import type { DeleteOptions, KubeClient, ObjectRef } from '../../../src/kube/client/client.ts'
import type { Clock } from '../../../src/kube/clock.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { checkFence, MemoryApiServer, resourceOf, type Stored } from '../../support/fakes/memory-api-server.ts'
import { NodeLeases } from './node-leases.ts'

export type { Stored }

export const isReady = ({ metadata, status }: Stored): boolean =>
  metadata.deletionTimestamp === undefined &&
  status?.conditions?.some((one: Stored) => one.type === 'Ready' && one.status === 'True') === true

export const isPoweredOff = ({ metadata }: Stored): boolean =>
  metadata.annotations?.['sim.kobe.kunobi.ninja/power'] === 'off'

/** This annotation marks a node that is off although nobody has stopped it. */
export const POWER_CUT = 'example.com/power-cut'

export const hasLostPower = (node: Stored): boolean => isPoweredOff(node) && POWER_CUT in node.metadata.annotations

const isNodeLease = ({ kind, metadata }: Stored): boolean =>
  kind === LEASES.kind && metadata.namespace === NODE_LEASE_NAMESPACE

export const podsOfApp = (api: FakeApiServer, app: string): Stored[] =>
  api.all(PODS).filter(({ metadata }) => metadata.labels?.app === app)

function addJobSelector({ metadata: { name, uid }, spec }: Stored): void {
  const matchLabels = { 'batch.kubernetes.io/controller-uid': uid }
  const labels = { ...spec.template.metadata?.labels, ...matchLabels, 'batch.kubernetes.io/job-name': name }
  Object.assign(spec, { completions: 1, parallelism: 1, selector: { matchLabels } })
  spec.template.metadata = { ...spec.template.metadata, labels }
}

/** Follows the admission plugin DefaultTolerationSeconds of Kubernetes. */
export function tolerateNodeTrouble(pod: Stored, tolerationSeconds: number): void {
  const own: Stored[] = pod.spec.tolerations ?? []
  const added = ['not-ready', 'unreachable']
    .map((name) => ({ key: `node.kubernetes.io/${name}`, operator: 'Exists', effect: 'NoExecute', tolerationSeconds }))
    .filter(({ key, effect }) => !own.some((one) => (one.key ?? key) === key && (one.effect ?? effect) === effect))
  pod.spec = { ...pod.spec, tolerations: [...own, ...added] }
}

export class FakeApiServer extends MemoryApiServer {
  /** May change a new pod, or refuse it by throwing. */
  admit: (pod: Stored) => void = () => undefined
  readonly leases: NodeLeases
  /** Holds the UIDs of the pods that the operator has deleted, and not evicted. */
  readonly forced = new Set<string>()

  constructor(clock: Clock) {
    super(clock)
    this.leases = new NodeLeases(clock)
    this.listeners.push(({ object }) => {
      if (isNodeLease(object)) this.leases.written(object.metadata.name)
      else if (object.kind === 'Node' && isPoweredOff(object)) this.leases.poweredOff(object.metadata.name)
    })
  }

  override client(before?: (type?: ResourceType) => void): KubeClient {
    const client = super.client(before)
    const withRenewals = (object: Stored): Stored => (isNodeLease(object) ? this.leases.current(object) : object)
    return { ...client, get: (type, ref) => client.get(type, ref).then(withRenewals) }
  }

  /** Returns the client of an operator. Its deletion of a running pod is reported like an eviction, and is noted in `forced`. */
  reportingDeletions(client: KubeClient): KubeClient {
    const report = (ref: ObjectRef): void => {
      const pod = this.all(PODS).find(({ metadata }) => metadata.name === ref.name && !metadata.deletionTimestamp)
      if (pod?.metadata.labels?.app === undefined) return
      this.forced.add(pod.metadata.uid)
      for (const listener of this.listeners) listener({ type: 'EVICTED', resource: resourceOf(PODS), object: pod })
    }
    return {
      ...client,
      delete(type, ref, options) {
        if (type.plural === PODS.plural) report(ref)
        return client.delete(type, ref, options)
      },
    }
  }

  protected override prepare(type: ResourceType, object: Stored): void {
    if (type.plural === 'pods') this.admit(Object.assign(object, { status: { phase: 'Pending' } }))
    if (type.plural === 'pods') tolerateNodeTrouble(object, 300)
    if (type.plural === 'jobs') addJobSelector(object)
  }

  protected override gracePeriod(type: ResourceType, { spec, status }: Stored, options: DeleteOptions): number {
    const runs = type.plural === 'pods' && spec.nodeName && !['Succeeded', 'Failed'].includes(status.phase)
    return runs ? (options.gracePeriodSeconds ?? spec.terminationGracePeriodSeconds ?? 30) : 0
  }

  /** Follows `pkg/registry/core/pod/storage/eviction.go` of Kubernetes. */
  #evict(ref: ObjectRef, { preconditions, dryRun, ...options }: Stored): void {
    const pod = this.get(PODS, ref)
    checkFence(pod, preconditions)
    const isRunning = pod.status.phase === 'Running' && pod.metadata.deletionTimestamp === undefined
    const [budget, second] = this.all(DISRUPTION_BUDGETS).filter(
      ({ spec }) => isRunning && selectorMatches(spec.selector, pod.metadata.labels),
    )
    if (second) throw new KubeError('ServerError', 'This pod has more than one PodDisruptionBudget', { status: 500 })
    if (budget) this.#spend(budget, pod, dryRun !== undefined)
    if (dryRun) return
    for (const listener of this.listeners) listener({ type: 'EVICTED', resource: resourceOf(PODS), object: pod })
    this.delete(PODS, ref, options)
  }

  #spend({ metadata, spec, status = {} }: Stored, pod: Stored, dryRun: boolean): void {
    const { currentHealthy, desiredHealthy, disruptionsAllowed = 0 } = status
    const isHealthy = desiredHealthy > 0 && currentHealthy >= desiredHealthy
    if (!isReady(pod) && (isHealthy || spec.unhealthyPodEvictionPolicy === 'AlwaysAllow')) return
    if (disruptionsAllowed <= 0) {
      const details = { status: 429, causes: [{ reason: 'DisruptionBudget' }] }
      throw new KubeError(
        'TooManyRequests',
        "Cannot evict pod as it would violate the pod's disruption budget.",
        details,
      )
    }
    const disruptedPods = { [pod.metadata.name]: formatTimestamp(this.clock.now()) }
    const body = { status: { disruptionsAllowed: disruptionsAllowed - 1, disruptedPods } }
    this.patch(DISRUPTION_BUDGETS, metadata, body, { subresource: 'status', dryRun })
  }

  protected override raw(path: string, body: Stored): unknown {
    const [, namespace = '', name = '', verb] = /namespaces\/(.+)\/pods\/(.+)\/(binding|eviction)/.exec(path) ?? []
    if (verb === 'eviction') return this.#evict({ namespace, name }, body.deleteOptions)
    if (verb === 'binding') return this.#bind(body)
    if (path.endsWith('/selfsubjectaccessreviews')) return { status: { allowed: true } }
    if (path === '/version') return { gitVersion: 'v1.36.3' }
    if (path.startsWith('/readyz') || path.startsWith('/livez')) return 'ok'
    const resources = [...this.collections.values()]
      .filter(({ type }) => path === `/apis/${apiVersionOf(type)}`)
      .map(({ type: { plural, kind, namespaced } }) => ({ name: plural, kind, namespaced, verbs: ['get', 'list'] }))
    if (resources.length > 0) return { resources }
    throw new KubeError('NotFound', `${path} is not served`, { status: 404 })
  }

  #bind({ metadata, target }: Stored): void {
    if (this.get(PODS, metadata).spec.nodeName) throw new KubeError('Conflict', 'the pod is bound', { status: 409 })
    const { status } = this.patch(PODS, metadata, { metadata, spec: { nodeName: target.name } })
    if (status.conditions) this.patch(PODS, metadata, { status: { conditions: null } }, { subresource: 'status' })
  }
}
