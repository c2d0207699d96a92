/**
 * Implements API aggregation for APIServices that are backed by a Service. It checks their availability, lists their
 * resources for discovery, and finds the address to which their requests are forwarded.
 */
import { errorMessage } from '../../../base/error-message.ts'
import { type Destination, fetchFrom } from '../../../net/relay.ts'
import { MASTERS_GROUP, type UserInfo } from '../auth/user.ts'
import { at, listAt, numberAt, textAt } from '../builtin/fields.ts'
import type { ContainerOptions } from '../options.ts'
import { API_SERVICES, type Availability, setAvailability } from '../registry/api-services.ts'
import type { Core } from '../registry/core.ts'
import type { ResourceDefinition, StoredObject } from '../registry/resource-definition.ts'
import { serviceAddress } from './addresses.ts'
import { textOf, unavailable } from './relay.ts'

const CHECK_EVERY_MS = 2000
const CHECK_TIMEOUT_MS = 5000
const MAX_DISCOVERY_BYTES = 1 << 20
const OWN_USER: UserInfo = { name: 'system:kube-aggregator', groups: [MASTERS_GROUP] }

const isRemote = (apiService: StoredObject): boolean => textAt(apiService, 'spec.service.name') !== ''

export class Aggregator {
  readonly #core: Core
  readonly #options: ContainerOptions
  /** The resources that each available APIService serves, keyed by the name of the APIService. */
  readonly #served = new Map<string, ResourceDefinition[]>()
  readonly #stopping = new AbortController()
  #timer: NodeJS.Timeout | undefined

  constructor(core: Core, options: ContainerOptions) {
    this.#core = core
    this.#options = options
    core.store.watch(API_SERVICES, () => this.#schedule(0))
    this.#schedule(0)
  }

  stop(): void {
    this.#stopping.abort()
    clearTimeout(this.#timer)
  }

  /** Returns the resources of all available APIServices. Only the fields that discovery reads are set. */
  definitions(): ResourceDefinition[] {
    return [...this.#served].flatMap(([name, served]) => (this.#find(name) === undefined ? [] : served))
  }

  /**
   * Returns where to forward a request for the APIService `name`, or undefined if this server handles that group
   * version itself.
   * @throws ApiError 503 if the APIService is not available.
   */
  destination(name: string, path: string, user: UserInfo): Destination | undefined {
    const apiService = this.#find(name)
    if (apiService === undefined) return undefined
    if (!this.#served.has(name)) throw unavailable(`the APIService ${name} is not available; its status says why`)
    return this.#destination(apiService, path, user)
  }

  /**
   * Returns the APIService with this name if it is backed by a Service. One that names a built-in group version is
   * ignored, because the server's own controllers depend on the built-in APIs.
   */
  #find(name: string): StoredObject | undefined {
    const apiService = this.#core.store.get(API_SERVICES, name)?.object
    if (apiService === undefined || !isRemote(apiService)) return undefined
    const isOwn = (one: ResourceDefinition) => one.origin === 'builtin' && name === `${one.version}.${one.group}`
    return this.#core.registry.all().some(isOwn) ? undefined : apiService
  }

  #destination({ spec }: StoredObject, path: string, { name: user, groups, extra = {} }: UserInfo): Destination {
    const namespace = textAt(spec, 'service.namespace')
    const name = textAt(spec, 'service.name')
    const { cert, key } = this.#options.frontProxy
    const local = this.#options.localApis?.[`${namespace}/${name}`]
    const trust = {
      ca: Buffer.from(textAt(spec, 'caBundle'), 'base64').toString(),
      servername: `${name}.${namespace}.svc`,
      rejectUnauthorized: at(spec, 'insecureSkipTLSVerify') !== true,
    }
    const extras = Object.entries(extra).flatMap(([key, values]) =>
      values.flatMap((value) => [`x-remote-extra-${encodeURIComponent(key)}`, value]),
    )
    return {
      ...(local ?? serviceAddress(this.#core.store, { namespace, name, port: numberAt(spec, 'service.port', 443) })),
      path,
      tls: { ...trust, cert, key },
      headers: ['x-remote-user', user, ...groups.flatMap((group) => ['x-remote-group', group]), ...extras],
    }
  }

  #schedule(afterMs: number): void {
    if (this.#timer !== undefined || this.#stopping.signal.aborted) return
    this.#timer = setTimeout(async () => {
      const names = () => [...this.#core.store.collection(API_SERVICES).entries()].map(({ key }) => key)
      const remote = () => names().flatMap((name) => this.#find(name) ?? [])
      const report = (error: unknown) => this.#core.onError(error, 'check of an APIService')
      await Promise.all(remote().map((apiService) => this.#check(apiService).catch(report)))
      this.#timer = undefined
      for (const name of this.#served.keys()) if (this.#find(name) === undefined) this.#served.delete(name)
      if (remote().length > 0) this.#schedule(CHECK_EVERY_MS)
    }, afterMs)
  }

  async #check(apiService: StoredObject): Promise<void> {
    const { name } = apiService.metadata
    let condition: Availability = { status: 'True', reason: 'Passed', message: 'all checks passed' }
    try {
      this.#served.set(name, await this.#discover(apiService))
    } catch (error) {
      this.#served.delete(name)
      const message = `failing or missing response from its Service: ${errorMessage(error)}`
      condition = { status: 'False', reason: 'FailedDiscoveryCheck', message }
    }
    const entry = this.#stopping.signal.aborted ? undefined : this.#core.store.get(API_SERVICES, name)
    if (entry !== undefined && isRemote(entry.object)) setAvailability(this.#core, entry, condition)
  }

  async #discover(apiService: StoredObject): Promise<ResourceDefinition[]> {
    const group = textAt(apiService, 'spec.group')
    const version = textAt(apiService, 'spec.version')
    const signal = AbortSignal.any([this.#stopping.signal, AbortSignal.timeout(CHECK_TIMEOUT_MS)])
    const answer = await fetchFrom(this.#destination(apiService, `/apis/${group}/${version}`, OWN_USER), signal)
    const text = await textOf(answer, MAX_DISCOVERY_BYTES)
    if (answer.statusCode !== 200) throw new Error(`bad status ${answer.statusCode}`)
    return definitionsOf({ group, version }, listAt(JSON.parse(text), 'resources'))
  }
}

function definitionsOf(own: { group: string; version: string }, resources: readonly unknown[]): ResourceDefinition[] {
  const described = resources.map((resource) => {
    const [plural = '', subresource] = textAt(resource, 'name').split('/')
    const group = textAt(resource, 'group', own.group)
    const version = textAt(resource, 'version', own.version)
    const kind = { group, version, kind: textAt(resource, 'kind'), verbs: listAt(resource, 'verbs') }
    return { resource, plural, subresource, kind }
  })
  return described
    .filter(({ subresource }) => subresource === undefined)
    .map(({ resource, plural, kind }) => {
      const parts = described.filter((one) => one.plural === plural && one.subresource !== undefined)
      const definition: Partial<Record<keyof ResourceDefinition, unknown>> = {
        ...kind,
        ...own,
        plural,
        origin: 'custom',
        singular: textAt(resource, 'singularName'),
        namespaced: at(resource, 'namespaced') === true,
        shortNames: listAt(resource, 'shortNames'),
        categories: listAt(resource, 'categories'),
        subresources: { other: Object.fromEntries(parts.map((one) => [one.subresource, one.kind])) },
      }
      return definition as ResourceDefinition
    })
}
