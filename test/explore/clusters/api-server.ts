/**
 * A Kubernetes API in memory, on a virtual clock. It does no I/O, so a run depends only on its seed, and an hour takes about a second.
 * It has what controllers rely on: preconditions, generations, status writes, finalizers, graceful deletion, bindings, evictions
 * and watches. It has no schemas, so objects must come with their defaults.
 */
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { apiVersionOf, type ResourceType } from '../../../src/api/resource.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { selectorMatches } from '../../../src/base/label-selector.ts'
import { applyMergePatch } from '../../../src/control-plane/patch/merge-patch.ts'
import { fieldSelectorMatches, parseFieldSelector } from '../../../src/control-plane/selectors/field-selector.ts'
import { parseLabelSelector } from '../../../src/control-plane/selectors/label-selector.ts'
import type {
  DeleteOptions,
  KubeClient,
  ListOptions,
  ObjectRef,
  WatchOptions,
  WriteOptions,
} from '../../../src/kube/client/client.ts'
import type { Clock } from '../../../src/kube/clock.ts'
import { KubeError } from '../../../src/kube/errors.ts'

// biome-ignore lint/suspicious/noExplicitAny: the server holds objects of any kind.
export type Stored = any

export interface Change {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly object: Stored
  readonly old?: Stored
}

interface Collection {
  readonly type: ResourceType
  readonly objects: Map<string, Stored>
  readonly history: Change[]
  readonly watches: Set<(change: Change) => void>
}

const copy = (value: unknown): Stored => JSON.parse(JSON.stringify(value))
const keyOf = ({ namespace = '', name }: ObjectRef): string => `${namespace}/${name}`
const isSame = (a: unknown, b: unknown): boolean => a === b || JSON.stringify(a) === JSON.stringify(b)

export const isReady = ({ metadata, status }: Stored): boolean =>
  metadata.deletionTimestamp === undefined &&
  status?.conditions?.some((one: Stored) => one.type === 'Ready' && one.status === 'True') === true

export const podsOfApp = (api: FakeApiServer, app: string): Stored[] =>
  api.all(PODS).filter(({ metadata }) => metadata.labels?.app === app)

function matcher({ namespace, labelSelector = '', fieldSelector = '' }: ListOptions): (object: Stored) => boolean {
  const [labels, fields] = [parseLabelSelector(labelSelector), parseFieldSelector(fieldSelector)]
  return (object) =>
    (namespace === undefined || object.metadata.namespace === namespace) &&
    labels.matches(object.metadata.labels) &&
    fieldSelectorMatches(fields, object)
}

function checkFence({ metadata }: Stored, { uid, resourceVersion }: DeleteOptions): void {
  if (
    (uid ?? metadata.uid) !== metadata.uid ||
    (resourceVersion ?? metadata.resourceVersion) !== metadata.resourceVersion
  )
    throw new KubeError('Conflict', `${metadata.name} has been modified`, { status: 409 })
}

function addJobSelector({ metadata: { name, uid }, spec }: Stored): void {
  const matchLabels = { 'batch.kubernetes.io/controller-uid': uid }
  const labels = { ...spec.template.metadata?.labels, ...matchLabels, 'batch.kubernetes.io/job-name': name }
  Object.assign(spec, { completions: 1, parallelism: 1, selector: { matchLabels } })
  spec.template.metadata = { ...spec.template.metadata, labels }
}

export class FakeApiServer {
  readonly #collections = new Map<string, Collection>()
  readonly #clock: Clock
  #version = 0
  /** Called after each write, and for an eviction before it. */
  readonly listeners: ((change: Change | { type: 'EVICTED'; object: Stored; old?: undefined }) => void)[] = []
  /** May change a new pod, or refuse it by throwing. */
  admit: (pod: Stored) => void = () => undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  #of(type: ResourceType): Collection {
    const known = this.#collections.get(type.plural)
    if (known !== undefined) return known
    this.#collections.set(type.plural, { type, objects: new Map(), history: [], watches: new Set() })
    return this.#of(type)
  }

  all(type: ResourceType): Stored[] {
    return [...this.#of(type).objects.values()]
  }

  get(type: ResourceType, ref: ObjectRef): Stored {
    const object = this.#of(type).objects.get(keyOf(type.namespaced ? ref : { name: ref.name }))
    if (object !== undefined) return object
    throw new KubeError('NotFound', `${type.plural} "${ref.name}" not found`, { status: 404, kind: type.plural })
  }

  #store(type: ResourceType, change: Change['type'], next: Stored): Stored {
    const { objects, history, watches } = this.#of(type)
    const key = keyOf(next.metadata)
    const object = { ...next, metadata: { ...next.metadata, resourceVersion: String(++this.#version) } }
    const event = { type: change, object, old: objects.get(key) }
    if (change === 'DELETED') objects.delete(key)
    else objects.set(key, object)
    history.push(event)
    for (const listener of [...watches, ...this.listeners]) listener(event)
    return object
  }

  create(type: ResourceType, draft: object): Stored {
    const object = { ...copy(draft), apiVersion: apiVersionOf(type), kind: type.kind }
    const random = (): string => Math.random().toString(16).slice(2, 10)
    const { generateName, name = `${generateName}${random()}` } = object.metadata
    const creationTimestamp = formatTimestamp(this.#clock.now())
    Object.assign(object.metadata, { name, uid: `${random()}-${random()}`, creationTimestamp, generation: 1 })
    if (this.#of(type).objects.has(keyOf(object.metadata)))
      throw new KubeError('AlreadyExists', `${type.plural} "${name}" already exists`, { status: 409 })
    if (type.plural === 'pods') this.admit(Object.assign(object, { status: { phase: 'Pending' } }))
    if (type.plural === 'jobs') addJobSelector(object)
    return this.#store(type, 'ADDED', object)
  }

  patch(type: ResourceType, ref: ObjectRef, body: unknown, options?: WriteOptions): Stored {
    return this.#update(type, applyMergePatch(this.get(type, ref), copy(body)), options)
  }

  #update(type: ResourceType, asked: Stored, { subresource, dryRun }: WriteOptions = {}): Stored {
    const old = this.get(type, asked.metadata)
    checkFence(old, asked.metadata)
    const { uid, resourceVersion, creationTimestamp } = old.metadata
    const spec = subresource === 'status' ? old.spec : asked.spec
    const generation = old.metadata.generation + Number(!isSame(spec, old.spec))
    const metadata = { ...asked.metadata, uid, resourceVersion, creationTimestamp, generation }
    const next = { ...old, ...asked, metadata, spec, status: subresource === 'status' ? asked.status : old.status }
    if (dryRun) return next
    if (Object.keys(next).every((field) => isSame(next[field], old[field]))) return old
    const isOver = metadata.deletionGracePeriodSeconds === 0 && !metadata.finalizers?.length
    return isOver ? this.#remove(type, next) : this.#store(type, 'MODIFIED', next)
  }

  delete(type: ResourceType, ref: ObjectRef, options: DeleteOptions = {}): Stored {
    const object = this.get(type, ref)
    checkFence(object, options)
    const { metadata, spec, status } = object
    const runs = type.plural === 'pods' && spec.nodeName && !['Succeeded', 'Failed'].includes(status.phase)
    const grace = runs ? (options.gracePeriodSeconds ?? spec.terminationGracePeriodSeconds ?? 30) : 0
    if (grace === 0 && !metadata.finalizers?.length) return this.#remove(type, object)
    if (metadata.deletionGracePeriodSeconds <= grace) return object
    const deletionTimestamp = formatTimestamp(this.#clock.now() + grace * 1000)
    const deleting = { ...metadata, deletionTimestamp, deletionGracePeriodSeconds: grace }
    return this.#store(type, 'MODIFIED', { ...object, metadata: deleting })
  }

  #remove(type: ResourceType, object: Stored): Stored {
    const last = this.#store(type, 'DELETED', object)
    if (type.plural === 'pods') return last
    for (const { type: dependent } of this.#collections.values())
      for (const { metadata } of this.all(dependent))
        if (metadata.ownerReferences?.[0]?.uid === object.metadata.uid) this.delete(dependent, metadata)
    return last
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
    for (const listener of this.listeners) listener({ type: 'EVICTED', object: pod })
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
    const disruptedPods = { [pod.metadata.name]: formatTimestamp(this.#clock.now()) }
    const body = { status: { disruptionsAllowed: disruptionsAllowed - 1, disruptedPods } }
    this.patch(DISRUPTION_BUDGETS, metadata, body, { subresource: 'status', dryRun })
  }

  #raw(path: string, body: Stored): unknown {
    const [, namespace = '', name = '', verb] = /namespaces\/(.+)\/pods\/(.+)\/(binding|eviction)/.exec(path) ?? []
    if (verb === 'eviction') return this.#evict({ namespace, name }, body.deleteOptions)
    if (verb === 'binding') return this.#bind(body)
    if (path === '/version') return { gitVersion: 'v1.36.3' }
    if (path.startsWith('/readyz') || path.startsWith('/livez')) return 'ok'
    const resources = [...this.#collections.values()]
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

  async *#watch(type: ResourceType, options: WatchOptions): AsyncGenerator<Stored> {
    const { history, watches } = this.#of(type)
    const matches = matcher(options)
    const since = Number(options.resourceVersion ?? this.#version)
    const queue = history.filter(({ object }) => Number(object.metadata.resourceVersion) > since && matches(object))
    let wake = (): void => undefined
    const listener = (change: Change): void => {
      if (matches(change.object)) queue.push(change)
      wake()
    }
    watches.add(listener)
    options.signal?.addEventListener('abort', () => wake(), { once: true })
    options.opened?.()
    try {
      while (!options.signal?.aborted) {
        const change = queue.shift()
        if (change) yield { type: change.type, object: change.object }
        else await new Promise<void>((resolve) => (wake = resolve))
      }
    } finally {
      watches.delete(listener)
    }
  }

  /** `before` runs before each request. It may throw, for a process that has died or a permission that is missing. */
  client(before: (type?: ResourceType) => void = () => undefined): KubeClient {
    const call = async (type: ResourceType | undefined, respond: () => unknown): Promise<Stored> => {
      await Promise.resolve()
      before(type)
      return respond()
    }
    return {
      get: (type, ref) => call(type, () => this.get(type, ref)),
      list: (type, options = {}) =>
        call(type, () => ({ items: this.all(type).filter(matcher(options)), resourceVersion: String(this.#version) })),
      watch: (type, options) => this.#watch(type, options),
      create: (type, object) => call(type, () => this.create(type, object)),
      replace: (type, object, options) => call(type, () => this.#update(type, copy(object), options)),
      patch: (type, ref, { type: how, body }, options) =>
        call(type, () =>
          how === 'apply' && !this.#of(type).objects.has(keyOf(ref))
            ? this.create(type, body as object)
            : this.patch(type, ref, body, options),
        ),
      delete: (type, ref, options) => call(type, () => this.delete(type, ref, options)),
      raw: (_method, path, body) => call(undefined, () => this.#raw(path, body)),
    }
  }
}
