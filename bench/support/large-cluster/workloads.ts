/** Fills a cluster with workloads, and stands in for their controllers: an evicted pod has a Ready successor after two seconds. */

import { setTimeout as pause } from 'node:timers/promises'
import { DAEMON_SETS, DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { NAMESPACES, SERVICE_ACCOUNTS, SERVICES } from '../../../src/api/builtin/core.ts'
import type { Pod } from '../../../src/api/builtin/pod.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import type { KubeObject, ResourceType } from '../../../src/api/resource.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { ifKubeError } from '../../../src/kube/errors.ts'
import { ignoreNotFound } from '../../../src/kube/get-if-present.ts'
import { syntheticPod } from '../../../test/support/fixtures/synthetic-objects.ts'
import { type Machine, setStatus, ZONE } from './machines.ts'
import type { ApiServer } from './servers.ts'

const REPLICAS = [1, 2, 2, 3, 3, 3, 4, 6, 10, 16, 38]
const DAEMONS = ['network', 'logs', 'metrics']
const { metadata: SAMPLE, spec: SPEC, status: READY } = syntheticPod(0, '', undefined)

interface App {
  readonly name: string
  readonly namespace: string
  readonly replicas: number
  readonly labels: Record<string, string>
  readonly spec: object
  readonly owner: { readonly kind: string; readonly name: string; readonly uid: string }
  readonly hasBudget: boolean
  /** By the name of the pod. */
  readonly places: Map<string, Machine>
  missing: number
}

function budgetStatus({ replicas, missing }: App): object {
  const spare = Math.ceil(replicas / 4)
  const healthy = { currentHealthy: replicas - missing, desiredHealthy: replicas - spare }
  return { ...healthy, observedGeneration: 1, expectedPods: replicas, disruptionsAllowed: Math.max(0, spare - missing) }
}

/** In the shape `full`, 30 pods request 95% of a node's processors. In the shape `repelling`, every application has anti-affinity. */
export type Shape = 'full' | 'repelling'

const FULL = SPEC.containers.map((container) => ({
  ...container,
  resources: { requests: { cpu: '253m', memory: '64Mi' } },
}))

/** A fifth of the applications have a rule that the planner has to evaluate. */
function placementRules(index: number, labelSelector: object, shape?: Shape): object {
  const term = { labelSelector, topologyKey: 'kubernetes.io/hostname' }
  if (index % 10 === 0 || shape === 'repelling')
    return { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } }
  const whenUnsatisfiable = index % 10 === 1 ? 'DoNotSchedule' : 'ScheduleAnyway'
  return { topologySpreadConstraints: [{ labelSelector, maxSkew: 2, topologyKey: ZONE, whenUnsatisfiable }] }
}

export class Workloads {
  readonly #server: ApiServer
  readonly #machines: readonly Machine[]
  readonly #apps = new Map<string, App>()
  readonly #shape: Shape | undefined
  #pods = 0
  evictions = 0

  constructor(server: ApiServer, machines: readonly Machine[], shape?: Shape) {
    this.#shape = shape
    this.#server = server
    this.#machines = machines
  }

  async fill(pods: number): Promise<void> {
    const teams = Math.ceil(this.#machines.length / 5)
    for (let team = 0; team < teams; team++) await this.#server.add(NAMESPACES, { metadata: { name: `team-${team}` } })
    for (let team = 0; team < teams; team++)
      await this.#server.add(SERVICE_ACCOUNTS, { metadata: { name: 'default', namespace: `team-${team}` } })
    await this.#server.add(NAMESPACES, { metadata: { name: 'kube-system' } }).catch(ifKubeError())
    for (const name of DAEMONS) await this.#addDaemonSet(name)
    for (let index = 0; this.#pods < pods; index++) {
      const replicas = Math.min(REPLICAS[index % REPLICAS.length] ?? 1, pods - this.#pods)
      await this.#addDeployment(index, `team-${index % teams}`, replicas)
    }
  }

  #addOwner(
    type: ResourceType,
    { name, namespace, labels, spec }: Pick<App, 'name' | 'namespace' | 'labels' | 'spec'>,
    status: Record<string, number>,
  ): Promise<KubeObject> {
    return this.#server.add(type, {
      metadata: { name, namespace, labels },
      spec: {
        replicas: status['replicas'],
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec },
      },
      status: { ...status, observedGeneration: 1 },
    })
  }

  async #addDaemonSet(name: string): Promise<void> {
    const set = {
      name,
      namespace: 'team-0',
      labels: { app: name },
      spec: { ...SPEC, tolerations: [{ operator: 'Exists' }] },
    }
    const counted = [
      'desiredNumberScheduled',
      'currentNumberScheduled',
      'updatedNumberScheduled',
      'numberReady',
      'numberAvailable',
    ]
    const { metadata } = await this.#addOwner(
      DAEMON_SETS,
      set,
      Object.fromEntries(counted.map((field) => [field, this.#machines.length])),
    )
    const owner = { kind: 'DaemonSet', name, uid: metadata.uid }
    for (const machine of this.#machines)
      machine.daemons.push(refOf(await this.#addPod({ ...set, owner }, machine, READY)))
  }

  async #addDeployment(index: number, namespace: string, replicas: number): Promise<void> {
    const name = `app-${index}`
    const [metadata, selector] = [{ name, namespace }, { matchLabels: { app: name } }]
    const app: App = {
      ...metadata,
      replicas,
      labels: { app: name, team: namespace, 'app.kubernetes.io/name': name, 'pod-template-hash': `h${index}` },
      spec: { ...syntheticPod(index * 10, '', undefined).spec, ...placementRules(index, selector, this.#shape) },
      owner: { kind: 'ReplicaSet', name: `${name}-h${index}`, uid: crypto.randomUUID() },
      hasBudget: replicas > 1 && index % 2 === 0,
      places: new Map(),
      missing: 0,
    }
    this.#apps.set(name, app)
    const { add } = this.#server
    await this.#addOwner(DEPLOYMENTS, app, {
      replicas,
      readyReplicas: replicas,
      availableReplicas: replicas,
      updatedReplicas: replicas,
    })
    await add(SERVICES, { metadata, spec: { clusterIP: 'None', selector: selector.matchLabels } })
    if (app.hasBudget)
      await add(DISRUPTION_BUDGETS, { metadata, spec: { selector, maxUnavailable: '25%' }, status: budgetStatus(app) })
    const next = (): Machine => this.#machines[this.#pods % this.#machines.length] as Machine
    await Promise.all(Array.from({ length: replicas }, () => this.#addPod(app, next(), READY)))
  }

  #addPod(
    { namespace, labels, spec, owner, places }: Pick<App, 'namespace' | 'labels' | 'spec' | 'owner'> & Partial<App>,
    machine: Machine,
    status: object,
  ): Promise<KubeObject> {
    const name = `${owner.name}-${this.#pods++}`
    places?.set(name, machine)
    machine.pods++
    const { annotations, managedFields } = SAMPLE
    const ownerReferences = [{ ...owner, apiVersion: 'apps/v1', controller: true }]
    const metadata = { name, namespace, labels, annotations, managedFields, ownerReferences }
    return this.#server.add(PODS, {
      metadata,
      spec: {
        ...spec,
        ...(this.#shape === 'full' && { containers: FULL }),
        serviceAccountName: 'default',
        nodeName: machine.name,
      },
      status,
    })
  }

  /** Deletes a pod of each large application in turn. */
  *turnover(): Generator<Promise<unknown>, never> {
    for (;;)
      for (const { replicas, namespace, places } of this.#apps.values()) {
        const [name] = places.keys()
        if (replicas >= 10 && name) yield ignoreNotFound(this.#server.client.delete(PODS, { namespace, name }))
      }
  }

  async replaceIfDeleted(pod: Pod): Promise<void> {
    const { client } = this.#server
    const app = this.#apps.get(pod.metadata.labels?.['app'] ?? '')
    const from = app?.places.get(pod.metadata.name)
    if (app === undefined || from === undefined || pod.metadata.deletionTimestamp === undefined) return
    app.places.delete(pod.metadata.name)
    this.evictions++
    from.pods--
    app.missing++
    const taken = new Set(app.places.values())
    const costOf = (one: Machine): number =>
      one.pods +
      100 * Number(one.isTainted) +
      1e3 * Number(one.zone !== from.zone) +
      1e4 * Number(taken.has(one) || one.isCordoned)
    const to = this.#machines.reduce((best, one) => (costOf(one) < costOf(best) ? one : best))
    const successor = await this.#addPod(app, to, { phase: 'Pending' })
    await pause(1_000)
    await client.delete(PODS, refOf(pod), { gracePeriodSeconds: 0 })
    await pause(1_000)
    await ignoreNotFound(setStatus(client, PODS, refOf(successor), READY))
    app.missing--
    if (app.hasBudget) await setStatus(client, DISRUPTION_BUDGETS, app, { ...budgetStatus(app), disruptedPods: null })
  }
}
