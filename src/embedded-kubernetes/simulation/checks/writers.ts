import { LRUCache } from 'lru-cache'
import type { Pod } from '../../../api/builtin/pod.ts'
import type { KubeObject } from '../../../api/resource.ts'
import { isBuiltinGroup } from '../../../base/builtin-group.ts'
import { isRecord } from '../../../base/is-record.ts'
import { isKubeError } from '../../../kube/errors.ts'
import type { ManagerDeps } from '../../workload-controllers/engine/deps.ts'
import { annotationOf, HELM_HOOK } from '../annotations.ts'
import { lineageOf } from './lineage.ts'
import type { CheckOptions, Missing, SourceKind } from './obstacle.ts'
import { declarationOf, describeObject, isDeclared, type Obstacle } from './obstacle.ts'
import { pastWriters, storeWriter, type Writer } from './past-writers.ts'

const KINDS: readonly SourceKind[] = ['Secret', 'ConfigMap']
const MAX_REMEMBERED = 1000
/**
 * How long the responses about API discovery and custom objects are cached. Blocked pods are rechecked often, and each
 * check would repeat the same requests.
 */
export const ANSWER_TTL_MS = 1_000

export class Writers {
  readonly #deps: ManagerDeps
  readonly #options: CheckOptions
  readonly #answers = new LRUCache<string, Promise<unknown>>({ max: MAX_REMEMBERED, ttl: ANSWER_TTL_MS })

  constructor(deps: ManagerDeps, options: CheckOptions) {
    this.#deps = deps
    this.#options = options
  }

  /**
   * Remembers whether a pod that runs to completion may create Secrets or ConfigMaps, so that it still counts as their
   * possible writer after it is deleted. Call this before the pod starts.
   */
  async note(pod: Pod): Promise<void> {
    if ((pod.spec.restartPolicy ?? 'Always') === 'Always') return
    const writer = this.#writerOf(pod)
    const { namespace } = writer
    const rights = await Promise.all(
      KINDS.map((kind) => this.#may(writer, namespace, { kind, name: '', lacks: 'object' })),
    )
    const created = KINDS.filter((_kind, at) => rights[at])
    if (created.length > 0) await storeWriter(this.#deps, { ...writer, created })
  }

  async judge(pod: Pod, missing: Missing): Promise<Pick<Obstacle, 'excuse' | 'declaration' | 'writer'>> {
    const declaration = declarationOf(missing)
    if (isDeclared(declaration, pod, this.#options)) return { excuse: `${declaration} is declared to be present` }
    if (missing.lacks === 'key' || missing.kind === 'Sysctl') return { declaration }

    const reader = this.#writerOf(pod)
    const others = this.#candidates().filter(({ workload }) => workload !== reader.workload)
    const rights = await Promise.all(others.map((writer) => this.#may(writer, reader.namespace, missing)))
    const writers = others.filter((_writer, at) => rights[at])
    const sibling = writers.find((one) => sharesRelease(one, reader))
    const writer = (sibling ?? writers[0])?.workload
    if (writer === undefined || this.#options.declaredOnly) return { declaration, writer }
    if (sibling !== undefined)
      return { declaration, excuse: `${writer} of the same release could have written ${declaration}` }
    const custom = await this.#customObjectNaming(reader.namespace, missing)
    return {
      declaration,
      writer,
      excuse: custom && `${custom} names ${declaration}, and ${writer} could have written it`,
    }
  }

  /**
   * Returns the workloads that could have written a missing object. In a strict cluster, only pods that have started
   * count. Otherwise all pods count, because a pod may start a moment before the one that writes its Secret.
   */
  #candidates(): Writer[] {
    const hasRun = ({ status }: Pod) =>
      !this.#options.strict || status?.phase === 'Running' || status?.phase === 'Succeeded'
    const present = this.#deps.caches.pods
      .list()
      .filter(hasRun)
      .map((pod) => this.#writerOf(pod))
    return [...new Map([...present, ...pastWriters(this.#deps)].map((writer) => [writer.workload, writer])).values()]
  }

  #writerOf(pod: Pod): Writer {
    const lineage = lineageOf(pod, this.#deps.caches)
    const releases = lineage.flatMap(({ metadata: { labels = {}, annotations = {} } }) => [
      annotations['meta.helm.sh/release-name'] ?? [],
      labels['app.kubernetes.io/instance'] ?? labels['release'] ?? [],
    ])
    return {
      workload: describeObject(lineage.at(-1) ?? pod),
      namespace: pod.metadata.namespace ?? '',
      account: pod.spec.serviceAccountName ?? 'default',
      releases: releases.flat(),
      isHook: lineage.some((object) => annotationOf(object, HELM_HOOK) !== undefined),
    }
  }

  async #may(writer: Writer, namespace: string, { kind, name, lacks }: Missing): Promise<boolean> {
    if (writer.namespace === namespace && writer.created?.some((one) => one === kind)) return true
    const user = `system:serviceaccount:${writer.namespace}:${writer.account}`
    const groups = ['system:serviceaccounts', `system:serviceaccounts:${writer.namespace}`, 'system:authenticated']
    const resource = `${kind.toLowerCase()}s`
    for (const verb of lacks === 'object' ? ['create'] : ['update', 'patch']) {
      const spec = { user, groups, resourceAttributes: { verb, resource, namespace, name } }
      const review = await this.#deps.client.raw('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', { spec })
      if (isRecord(review) && isRecord(review['status']) && review['status']['allowed'] === true) return true
    }
    return false
  }

  async #customObjectNaming(namespace: string, missing: Missing): Promise<string | undefined> {
    for (const path of await this.#customLists(namespace)) {
      const { items = [] } = await this.#read<{ items?: (KubeObject & { spec?: unknown })[] }>(path)
      const found = items.find((item) => names(item, missing))
      if (found !== undefined) return describeObject(found)
    }
    return undefined
  }

  /**
   * Returns the list URLs of all custom resources, for the namespace. It uses API discovery, whose responses are far
   * smaller than the list of CRDs.
   */
  async #customLists(namespace: string): Promise<string[]> {
    const { groups = [] } = await this.#read<{ groups?: { name: string; versions: { groupVersion: string }[] }[] }>(
      '/apis',
    )
    const versions = groups.filter(({ name }) => !isBuiltinGroup(name)).flatMap((group) => group.versions)
    const lists = versions.map(async ({ groupVersion }) => {
      const root = `/apis/${groupVersion}`
      const { resources = [] } = await this.#read<{ resources?: { name: string; namespaced: boolean }[] }>(root)
      return resources
        .filter(({ name }) => !name.includes('/'))
        .map(({ name, namespaced }) => `${root}/${namespaced ? `namespaces/${namespace}/` : ''}${name}`)
    })
    return (await Promise.all(lists)).flat()
  }

  /**
   * Sends a GET request and caches the response. NotFound and server errors give an empty result, because a CRD may
   * just have been deleted, or its conversion webhook may not be running.
   */
  #read<T extends object>(path: string): Promise<Partial<T>> {
    const answer =
      this.#answers.get(path) ??
      this.#deps.client
        .raw('GET', path)
        .catch((error: unknown) => (isKubeError(error, 'NotFound', 'ServerError') ? {} : Promise.reject(error)))
    this.#answers.set(path, answer, { noUpdateTTL: true })
    return answer as Promise<Partial<T>>
  }
}

/**
 * Reports whether two workloads belong to the same Helm release. Helm does not mark a hook with its release, so a hook
 * without release labels counts as part of every release in its namespace.
 */
function sharesRelease(writer: Writer, reader: Writer): boolean {
  const isUnmarkedHook = ({ isHook, releases }: Writer): boolean => isHook && releases.length === 0
  if (isUnmarkedHook(writer) || isUnmarkedHook(reader))
    return (
      writer.namespace === reader.namespace && [writer, reader].every((one) => one.isHook || one.releases.length > 0)
    )
  return writer.releases.some((release) => reader.releases.includes(release))
}

/**
 * Reports whether a custom object refers to the missing object. It does if it has the same name, or if that name is a
 * whole string in its spec. An object with `spec.secretName` refers to no other Secret.
 */
function names({ metadata, spec }: KubeObject & { spec?: unknown }, { kind, name }: Missing): boolean {
  if (kind === 'Secret' && isRecord(spec) && typeof spec['secretName'] === 'string') return spec['secretName'] === name
  return metadata.name === name || JSON.stringify(spec ?? '').includes(`"${name}"`)
}
