/** The tenants of a generated cluster: their objects, their operator, their admission rules, and what they change during a run. */
import { DAEMON_SETS, DEPLOYMENTS, REPLICA_SETS, STATEFUL_SETS } from '../../../src/api/builtin/apps.ts'
import { JOBS } from '../../../src/api/builtin/batch.ts'
import { SERVICES } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import type { ResourceType } from '../../../src/api/resource.ts'
import { kindsOf } from '../../../src/api/resource.ts'
import type { Clock } from '../../../src/kube/clock.ts'
import { isKubeError, KubeError } from '../../../src/kube/errors.ts'
import { admit, installAdmission, REFUSED_SPECS } from './admission.ts'
import { type FakeApiServer, podsOfApp, type Stored, tolerateNodeTrouble } from './api-server.ts'
import { type App, appsOf, FAILURES, type Scenario } from './scenario.ts'

const namespace = 'default'
const SIM = 'sim.kobe.kunobi.ninja'

export const DATABASES = kindsOf('example.com')('Database', 'databases')
export const TYPES: Readonly<Record<App['kind'], ResourceType>> = {
  Deployment: DEPLOYMENTS,
  StatefulSet: STATEFUL_SETS,
  ReplicaSet: REPLICA_SETS,
  Custom: DATABASES,
  DaemonSet: DAEMON_SETS,
  Job: JOBS,
}

const CROWDED = { 'example.com/pool': 'crowded' }

/** Returns the annotations that script a simulated pod. */
export const scripted = (script: Readonly<Record<string, string | null>>) =>
  Object.fromEntries(Object.entries(script).map(([key, value]) => [`${SIM}/${key}`, value]))

export const REPAIRED = {
  metadata: { annotations: scripted({ 'no-image': null, 'crash-after': null, 'never-ready': null }) },
}

const rolling = (rollingUpdate: object) => ({ type: 'RollingUpdate', rollingUpdate })
const DEFAULTS: Partial<Record<App['kind'], object>> = {
  Deployment: { strategy: rolling({ maxSurge: '25%', maxUnavailable: '25%' }), revisionHistoryLimit: 10 },
  StatefulSet: { updateStrategy: rolling({ partition: 0 }), podManagementPolicy: 'OrderedReady' },
  DaemonSet: { updateStrategy: rolling({ maxUnavailable: 1, maxSurge: 0 }) },
}

function renderApp({
  name,
  kind,
  replicas,
  spec,
  service = name,
  budget,
  pod,
  script = {},
  isConfined,
  refusedBy,
}: App): object {
  const metadata = {
    labels: { app: name, service, ...(budget && { budget: budget.name }) },
    annotations: scripted(script),
  }
  const restartPolicy = kind === 'Job' ? 'Never' : 'Always'
  const template = {
    metadata,
    spec: {
      containers: [{ name: 'main', image: name }],
      restartPolicy,
      ...(isConfined && { nodeSelector: CROWDED }),
      ...(refusedBy && REFUSED_SPECS[refusedBy]),
      ...pod,
    },
  }
  const own = { selector: { matchLabels: { app: name } }, replicas, template, ...DEFAULTS[kind], ...spec }
  return { metadata: { name, namespace }, spec: own }
}

function place(app: App | undefined, { metadata, spec }: Stored, isFirst: boolean): void {
  const { on, isSpreadOut } = app ?? {}
  const home = isSpreadOut ? Number(metadata.name.split('-').at(-1)) + 1 : on
  if (isSpreadOut) spec.nodeSelector = { 'kubernetes.io/hostname': `worker-${home}` }
  if (isFirst && home !== undefined) spec.nodeName = `worker-${home}`
}

export class Tenants {
  readonly #api: FakeApiServer
  readonly #scenario: Scenario
  readonly #apps: ReadonlyMap<string, App>
  #phase: 'setup' | 'troubled' | 'mended' = 'setup'

  constructor(api: FakeApiServer, clock: Clock, scenario: Scenario) {
    this.#api = api
    this.#scenario = scenario
    this.#apps = new Map(appsOf(scenario).map((app) => [app.name, app]))
    api.admit = (pod) => this.#admit(pod)
    const reconcile = (): void => {
      for (const database of api.all(DATABASES)) this.#reconcile(database)
      clock.setTimer(3_000, reconcile)
    }
    if (appsOf(scenario).some(({ kind }) => kind === 'Custom')) reconcile()
  }

  install(): void {
    const api = this.#api
    const apps = [...this.#apps.values()]
    for (const name of apps.some(({ isConfined }) => isConfined) ? ['worker-1', 'worker-2', 'worker-3'] : [])
      api.patch(NODES, { name }, { metadata: { labels: CROWDED } })
    for (const app of apps) api.create(TYPES[app.kind], renderApp(app))
    for (const name of new Set(apps.flatMap(({ name, service = name, isUnserved }) => (isUnserved ? [] : service))))
      api.create(SERVICES, { metadata: { name, namespace }, spec: { selector: { service: name } } })
    for (const { name, spec, onlyFirstPod } of new Map(
      apps.flatMap(({ budget }) => (budget ? [[budget.name, budget]] : [])),
    ).values())
      api.create(DISRUPTION_BUDGETS, {
        metadata: { name, namespace },
        spec: {
          selector: {
            matchLabels: onlyFirstPod ? { 'statefulset.kubernetes.io/pod-name': `${name}-0` } : { budget: name },
          },
          ...spec,
        },
      })
  }

  /** From now on, the scheduler places all pods, webhooks are called, and troubles apply. */
  begin(): void {
    this.#phase = 'troubled'
    installAdmission(this.#api, appsOf(this.#scenario))
  }

  mend(): void {
    this.#phase = 'mended'
    for (const { metadata } of this.#api.all(PODS))
      if (this.#apps.get(metadata.labels?.app)?.trouble) this.#api.patch(PODS, metadata, REPAIRED)
  }

  change({ name, kind, later }: App): void {
    const annotations = later === 'typo' ? { [`${SIM}/no-image`]: 'true' } : { version: '2' }
    const size = { grow: this.#scenario.workers + 4, shrink: 2 }[later as string]
    const spec = size === undefined ? { template: { metadata: { annotations } } } : { replicas: size }
    if (later !== 'delete') this.#api.patch(TYPES[kind], { name, namespace }, { spec })
    else for (const type of [TYPES[kind], SERVICES]) this.#api.delete(type, { name, namespace })
  }

  #admit(pod: Stored): void {
    const app = this.#apps.get(pod.metadata.labels?.app)
    const script = (key: string, value: string): void => {
      pod.metadata.annotations = { ...pod.metadata.annotations, [`${SIM}/${key}`]: value }
    }
    this.#checkQuota(app)
    if (app?.brokenPod === pod.metadata.name) script('never-ready', 'true')
    if (this.#crashes(app)) Object.assign(pod.metadata.annotations, scripted(FAILURES.crash))
    place(app, pod, this.#phase === 'setup')
    // The pods of a dead node are still there when Kobe comes to it.
    if (this.#scenario.ingredients.some(({ dead }) => pod.spec.nodeName === `worker-${dead}`))
      tolerateNodeTrouble(pod, 86_400)
    if (this.#phase === 'setup') return
    admit(this.#api, app, pod)
    if (this.#phase === 'mended') return
    if (app?.trouble === 'quota') throw new KubeError('Forbidden', 'exceeded quota', { status: 403 })
    if (app?.trouble === 'unready') script('never-ready', 'true')
    if (app === undefined && this.#scenario.ingredients.some(({ hook }) => hook === 'fails'))
      if (pod.metadata.name.includes('hook')) script('exit-code', '1')
  }

  #crashes(app: App | undefined): boolean {
    if (app?.isSick) return this.#phase !== 'setup' || podsOfApp(this.#api, app.name).length > 0
    return app?.trouble === 'crash' && this.#phase === 'troubled'
  }

  #checkQuota(app: App | undefined): void {
    if (app?.quota === undefined) return
    const used = this.#api.all(PODS).filter(({ metadata }) => metadata.labels?.app === app.name).length
    const limit = app.quota === 'full' || (this.#phase === 'setup' && used === 0) ? 1 : 0
    const message = `exceeded quota: team, requested: pods=1, used: pods=${used}, limited: pods=${limit}`
    if (used >= limit) throw new KubeError('Forbidden', message, { status: 403 })
  }

  /** Like the operators of Kafka and PostgreSQL, it recreates a pod under its name once the old one is gone. */
  #reconcile({ apiVersion, kind, metadata: { name, uid }, spec }: Stored): void {
    const own = this.#api.all(PODS).filter(({ metadata }) => metadata.labels?.app === name)
    const wanted = Array.from({ length: spec.replicas }, (_, index) => `${name}-${index}`)
    for (const { metadata } of own) if (!wanted.includes(metadata.name)) this.#api.delete(PODS, metadata)
    const ownerReferences = [{ apiVersion, kind, name, uid, controller: true }]
    try {
      for (const missing of wanted.filter((one) => !own.some(({ metadata }) => metadata.name === one))) {
        const metadata = { ...spec.template.metadata, name: missing, namespace, ownerReferences }
        this.#api.create(PODS, { metadata, spec: spec.template.spec })
      }
    } catch (error) {
      if (!isKubeError(error, 'Forbidden', 'ServerError')) throw error
    }
  }
}
