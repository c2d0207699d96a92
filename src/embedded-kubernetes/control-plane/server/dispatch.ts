/** Handles an HTTP request: authentication, parsing, authorization, and then the handler. */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { CONTENT_PATH } from '../../../base/cluster-file.ts'
import type { AdmissionChain } from '../admission/chain.ts'
import type { Authenticator } from '../auth/authenticate.ts'
import { type Attributes, requireAllowed } from '../auth/authorize.ts'
import { MASTERS_GROUP } from '../auth/user.ts'
import { ensureSystemObjects } from '../bootstrap.ts'
import type { Forwarder } from '../containers/forwarder.ts'
import type { Replaceable } from '../content/answer-content.ts'
import { methodNotAllowed, NoSuchPage, noSuchPath, unauthorized } from '../errors.ts'
import { type Answer, type ApiRequest, type Handler, jsonAnswer } from '../handlers/api-request.ts'
import { warn } from '../handlers/caller.ts'
import { handlerFor } from '../handlers/handler-table.ts'
import { negotiate } from '../handlers/negotiate.ts'
import { hasInitialObjects } from '../initial-objects.ts'
import type { Rbac } from '../rbac/rbac.ts'
import { API_SERVICES, maintainApiServices } from '../registry/api-services.ts'
import type { Core } from '../registry/core.ts'
import { CRD_RESOURCE } from '../registry/crd-conditions.ts'
import type { CrdLifecycle } from '../registry/crd-lifecycle.ts'
import { storageName } from '../registry/kind-traits.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import type { TokenService } from '../tokens/token-service.ts'
import { checkUrl } from './client-error.ts'
import { answerPath, isServedRoot, nothingAt } from './non-resource.ts'
import { attributesOf } from './request-attributes.ts'
import { parseResourcePath, type ResourcePath } from './request-path.ts'
import { failureAnswer, sendAnswer, toApiError } from './respond.ts'
import { warningHeaders } from './warning-headers.ts'

interface DispatchDeps {
  readonly core: Core
  readonly crds: CrdLifecycle
  readonly authenticator: Authenticator
  readonly rbac: Rbac
  readonly admission: AdmissionChain
  readonly tokens: TokenService
  /** Forwards proxy and aggregated API requests. It is set only if pods run in real containers. */
  readonly forwarder?: Forwarder | undefined
  readonly replaceable?: Replaceable | undefined
  readonly simulationReport?: ((isFinal: boolean) => Promise<object>) | undefined
  readonly clientCa: string
  /** The Kubernetes version that `/version` reports. */
  readonly version: string
}

export type Dispatch = (http: IncomingMessage, response: ServerResponse) => Promise<void>

/** Returns the function that handles every HTTP request. It turns any failure into an error response instead of rejecting. */
export function createDispatch(deps: DispatchDeps): Dispatch {
  return async (http, response) => {
    try {
      const answer = await answerTo(deps, http, response)
      // Wait one tick, in which watches flush, so that a write's watch event is sent before its response. Otherwise the
      // client could start its next write first. The events of both writes would then be sent almost together, and
      // informers on separate connections could receive them in either order.
      await new Promise((resolve) => process.nextTick(resolve))
      if (answer !== undefined) await sendAnswer(http, response, answer)
    } catch (failure) {
      await sendFailure(deps, http, response, failure)
    }
  }
}

async function sendFailure(
  { core }: DispatchDeps,
  http: IncomingMessage,
  response: ServerResponse,
  failure: unknown,
): Promise<void> {
  const { error, unforeseen } = toApiError(failure)
  if (unforeseen && !http.destroyed) core.onError(failure, `${http.method} ${http.url}`)
  if (response.headersSent || response.destroyed) {
    response.destroy()
    return
  }
  // The connection is closed if an oversized body was not read to its end, because the rest of the body would be parsed
  // as the next request.
  if (error.code === 413 && !http.complete) response.setHeader('Connection', 'close')
  await sendAnswer(http, response, failureAnswer(error))
}

async function answerTo(
  deps: DispatchDeps,
  http: IncomingMessage,
  response: ServerResponse,
): Promise<Answer | undefined> {
  checkUrl(http)
  const { path, query } = splitUrl(http.url ?? '/')
  const found = deps.authenticator.ofRequest(http)
  const user = found instanceof Promise ? await found : found
  if (user === undefined) throw unauthorized()
  if (path.startsWith('//')) throw new NoSuchPage()
  const address = parseResourcePath(path)
  const sent = attributesOf({ user, method: http.method ?? 'GET', path, query, address })
  const attributes = await admit(deps, http, sent, address)
  if (WHOLE_STORE.has(path)) return await answerWholeStore(deps, http, attributes)
  if (deps.forwarder && (await deps.forwarder.aggregate({ http, response, path, user: attributes.user })))
    return undefined
  if (address === undefined) return await answerOther(deps, http, path, query)
  return await answerResource(deps, { http, response, address, query, attributes })
}

const WHOLE_STORE: ReadonlySet<string> = new Set(['/copy', CONTENT_PATH])

async function answerWholeStore(
  { core, replaceable }: DispatchDeps,
  http: IncomingMessage,
  { user, path }: Attributes,
): Promise<Answer> {
  // Only `system:masters` may use these paths. An RBAC rule for all non-resource URLs must not give access to every object.
  if (!user.groups.includes(MASTERS_GROUP)) throw new NoSuchPage()
  if (path !== CONTENT_PATH) return await (await import('../copy.ts')).answerCopy(core.store, http)
  if (replaceable === undefined) throw new NoSuchPage()
  return await (await import('../content/answer-content.ts')).answerContent(replaceable, core.store, http)
}

/**
 * Authorizes a request, and returns its attributes with the effective user, after any impersonation.
 * @throws ApiError 400 if the impersonation headers are invalid, and 403 if the request is not allowed.
 */
async function admit(
  deps: DispatchDeps,
  http: IncomingMessage,
  sent: Attributes,
  address: ResourcePath | undefined,
): Promise<Attributes> {
  const impersonating = isImpersonating(http)
  if (isPublic(sent) && !impersonating) return sent
  const trusted = sent.user.groups.includes(MASTERS_GROUP)
  if (impersonating || !trusted || isAboutRules(address)) await deps.rbac.load()
  const attributes = impersonating ? await impersonate(deps, http, sent) : sent
  requireAllowed(deps.rbac.authorize, attributes)
  return attributes
}

/** These health and version paths are public, so that probes do not wait for RBAC to load. */
const PUBLIC_PATHS: ReadonlySet<string> = new Set(['/healthz', '/livez', '/readyz', '/version', '/version/'])

function isPublic({ verb, path }: Attributes): boolean {
  return verb === 'get' && path !== undefined && PUBLIC_PATHS.has(path)
}

/** Reports whether the path is in the RBAC or authorization API group. */
function isAboutRules(address: ResourcePath | undefined): boolean {
  return address?.group === 'rbac.authorization.k8s.io' || address?.group === 'authorization.k8s.io'
}

function splitUrl(url: string): { path: string; query: URLSearchParams } {
  const at = url.indexOf('?')
  if (at < 0) return { path: url, query: new URLSearchParams() }
  return { path: url.slice(0, at), query: new URLSearchParams(url.slice(at + 1)) }
}

/** Returns the attributes with the impersonated user. */
async function impersonate({ rbac }: DispatchDeps, http: IncomingMessage, sent: Attributes): Promise<Attributes> {
  const impersonation = await rbac.impersonation()
  return { ...sent, user: impersonation.actingAs(http.rawHeaders, sent) }
}

function isImpersonating(http: IncomingMessage): boolean {
  for (const name in http.headers) if (name.startsWith('impersonate-')) return true
  return false
}

async function answerOther(
  { core, version, tokens, admission, simulationReport }: DispatchDeps,
  http: IncomingMessage,
  path: string,
  query: URLSearchParams,
): Promise<Answer> {
  if (path === '/logs/audit.log' && http.method === 'GET')
    return { status: 200, contentType: 'text/plain', body: admission.auditLog() }
  if (path === '/simulation' && simulationReport !== undefined)
    return jsonAnswer(200, await simulationReport(query.has('final')))
  if (!isServedRoot(path)) throw new NoSuchPage()
  if (http.method !== 'GET' && http.method !== 'HEAD') throw methodNotAllowed()
  const { accept = '', host = '' } = http.headers
  return await answerPath({ core, path: trimSlash(path), query, accept, version, tokens, url: `https://${host}` })
}

function trimSlash(path: string): string {
  return path.length > 1 && path.endsWith('/') ? path.slice(0, -1) : path
}

interface ResourceCall {
  readonly http: IncomingMessage
  readonly response: ServerResponse
  readonly address: ResourcePath
  readonly query: URLSearchParams
  readonly attributes: Attributes
}

async function answerResource(deps: DispatchDeps, call: ResourceCall): Promise<Answer | undefined> {
  const { http, address } = call
  const { core } = deps
  const { verb } = call.attributes
  const definition = core.registry.find(address.group, address.version, address.plural)
  if (definition === undefined) throw nothingAt(core, address.group)
  const proxy = deps.forwarder?.proxyFor(address)
  if (proxy !== undefined)
    return await handle(
      deps,
      { ...call, address: { ...address, subresource: 'proxy' } },
      { definition, handler: proxy },
    )
  if (http.method === 'HEAD') throw methodNotAllowed()
  checkScope(definition, address, verb)
  const handler = handlerFor(definition, { ...address, verb })
  await prepareResource(deps, definition, address)
  return await handle(deps, call, { definition, handler, accept: http.headers.accept })
}

interface Route {
  readonly definition: ResourceDefinition
  readonly handler: Handler
  readonly accept?: string | undefined
}

async function handle(deps: DispatchDeps, call: ResourceCall, route: Route): Promise<Answer | undefined> {
  const { http, response, address, query, attributes } = call
  const { core, rbac, admission, authenticator, tokens } = deps
  const { definition, handler, accept } = route
  const request: ApiRequest = {
    core: definition.conversionWebhook === undefined ? core : { ...core, warn: (text) => warn(response, text) },
    definition: await definitionFor(rbac, definition, attributes),
    ...(address.namespace === undefined ? {} : { namespace: address.namespace }),
    ...(address.name === undefined ? {} : { name: address.name }),
    ...(address.subresource === '' ? {} : { subresource: address.subresource }),
    query,
    user: attributes.user,
    http,
    response,
    authenticator,
    rbac,
    admission,
    tokens,
    media: negotiate(accept, definition.verbs.includes('get'), definition.origin === 'builtin'),
  }
  const { deprecationWarning } = definition
  if (deprecationWarning !== undefined) response.setHeader('Warning', warningHeaders([deprecationWarning]))
  return await handler(request)
}

/** Does the startup work for a resource that was deferred until a request for it, such as creating its system objects. */
async function prepareResource(
  { core, crds, clientCa }: DispatchDeps,
  definition: ResourceDefinition,
  { namespace }: ResourcePath,
): Promise<void> {
  const resource = storageName(definition)
  if (resource === CRD_RESOURCE) await crds.load()
  if (resource !== 'configmaps' || namespace === 'kube-system') ensureSystemObjects(core, definition, clientCa)
  if (resource === API_SERVICES && hasInitialObjects(core.store)) maintainApiServices(core)
}

/**
 * Returns the definition to use for a request. For a write by a user outside `system:masters`, it includes further
 * checks, such as that against RBAC escalation.
 */
async function definitionFor(
  rbac: Rbac,
  definition: ResourceDefinition,
  attributes: Attributes,
): Promise<ResourceDefinition> {
  const { user, verb } = attributes
  if (user.groups.includes(MASTERS_GROUP) || !GUARDED_VERBS.has(verb)) return definition
  const { guardWrites } = await import('../rbac/guard-writes.ts')
  return guardWrites(rbac, definition, attributes)
}

const GUARDED_VERBS: ReadonlySet<string> = new Set(['create', 'update', 'patch'])

/** Checks that the path matches the scope of the kind, and that the verb is valid for the path. */
function checkScope(definition: ResourceDefinition, address: ResourcePath, verb: string): void {
  const { namespace, name, subresource } = address
  if (namespace !== undefined && !definition.namespaced) throw noSuchPath()
  if (definition.namespaced && namespace === undefined) checkAcrossNamespaces(definition, name, verb)
  const onObject = name !== undefined
  const wrong = onObject ? verb === 'create' && subresource === '' : verb === 'update' || verb === 'patch'
  if (wrong) throw methodNotAllowed()
}

/**
 * Checks a request for a namespaced kind whose path has no namespace. Of stored objects, only lists and watches may
 * span all namespaces.
 */
function checkAcrossNamespaces(definition: ResourceDefinition, name: string | undefined, verb: string): void {
  if (name !== undefined) throw noSuchPath()
  // Reviews are not stored, so they may be created without a namespace in the path.
  const storing = verb === 'create' && definition.verbs.includes('get')
  if (storing || verb === 'deletecollection') throw methodNotAllowed()
}
