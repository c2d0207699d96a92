/** Routes each verb of a resource or subresource to its handler. */

import { methodNotAllowed, noSuchPath, notFound } from '../errors.ts'
import { storageName } from '../registry/kind-traits.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import { admitBody, admitConnect, isConnect } from './admit-request.ts'
import type { Handler } from './api-request.ts'
import { handleDelete, handleDeleteCollection } from './delete-request.ts'
import { handlePatch } from './patch-object.ts'
import { getObject, listObjects } from './read-object.ts'
import { watchObjects } from './watch-objects.ts'
import { handleCreate, handleUpdate } from './write-object.ts'

const MAIN: Readonly<Record<string, Handler>> = {
  get: getObject,
  list: listObjects,
  watch: watchObjects,
  create: handleCreate,
  update: handleUpdate,
  patch: handlePatch,
  delete: handleDelete,
  deletecollection: handleDeleteCollection,
}

const STATUS: Readonly<Record<string, Handler>> = { get: getObject, update: handleUpdate, patch: handlePatch }

const SCALE: Readonly<Record<string, Handler>> = {
  get: async (request) => (await import('./scale.ts')).getScale(request),
  update: async (request) => (await import('./scale.ts')).updateScale(request),
  patch: async (request) => (await import('./patch-scale.ts')).patchScale(request),
}

/** Review kinds, which are evaluated but never stored. */
const REVIEWS: ReadonlySet<string> = new Set([
  'selfsubjectreviews.authentication.k8s.io',
  'selfsubjectaccessreviews.authorization.k8s.io',
  'selfsubjectrulesreviews.authorization.k8s.io',
  'subjectaccessreviews.authorization.k8s.io',
  'localsubjectaccessreviews.authorization.k8s.io',
  'tokenreviews.authentication.k8s.io',
])

const KUBELET: Handler = async (request) => (await import('./ask-kubelet.ts')).askKubelet(request)

const TOKEN_REQUEST = { group: 'authentication.k8s.io', version: 'v1', kind: 'TokenRequest' }
const BINDING = { group: '', version: 'v1', kind: 'Binding' }
const EVICTION = { group: 'policy', version: 'v1', kind: 'Eviction' }

/** The handlers of the subresources that only one kind has, keyed by `resource/subresource` and then by verb. */
const OTHERS: Readonly<Record<string, Readonly<Record<string, Handler>>>> = {
  'namespaces/finalize': { update: handleUpdate },
  'serviceaccounts/token': {
    create: admitBody(
      async (request) => (await import('../tokens/token-request.ts')).handleTokenRequest(request),
      TOKEN_REQUEST,
    ),
  },
  'certificatesigningrequests.certificates.k8s.io/approval': {
    get: getObject,
    update: async (request) => (await import('./signing-request.ts')).updateApproval(request),
    patch: async (request) => (await import('./signing-request.ts')).patchApproval(request),
  },
  'pods/ephemeralcontainers': STATUS,
  'pods/resize': STATUS,
  'pods/log': { get: KUBELET },
  'pods/exec': { get: KUBELET, create: KUBELET },
  'pods/attach': { get: KUBELET, create: KUBELET },
  'pods/portforward': { get: KUBELET, create: KUBELET },
  'pods/binding': {
    create: admitBody(async (request) => (await import('./bind-pod.ts')).handleBinding(request), BINDING),
  },
  'pods/eviction': {
    create: admitBody(async (request) => (await import('./evict-pod.ts')).handleEviction(request), EVICTION),
  },
}

interface Wanted {
  /** The name of the subresource, or an empty string for the main resource. */
  readonly subresource: string
  readonly verb: string
  readonly name?: string
}

/** @throws ApiError 404 if the subresource does not exist, and 405 if it does not support the verb. */
export function handlerFor(definition: ResourceDefinition, { subresource, verb, name }: Wanted): Handler {
  const table = subresource === '' ? mainTable(definition) : subresourceTable(definition, subresource, name)
  const handler = table[verb]
  if (handler === undefined || (subresource === '' && !definition.verbs.includes(verb))) {
    throw methodNotAllowed()
  }
  return isConnect(subresource) ? admitConnect(handler) : handler
}

const REVIEW: Readonly<Record<string, Handler>> = {
  create: admitBody(async (request) => (await import('./review.ts')).handleReview(request)),
}

const SIGNING_REQUEST: Readonly<Record<string, Handler>> = {
  ...MAIN,
  create: async (request) => (await import('./signing-request.ts')).createSigningRequest(request),
}

const BINDINGS: Readonly<Record<string, Handler>> = {
  create: admitBody(async (request) => (await import('./bind-pod.ts')).createBinding(request)),
}

function mainTable(definition: ResourceDefinition): Readonly<Record<string, Handler>> {
  const name = storageName(definition)
  if (REVIEWS.has(name)) return REVIEW
  if (name === 'bindings') return BINDINGS
  return name === 'certificatesigningrequests.certificates.k8s.io' ? SIGNING_REQUEST : MAIN
}

function subresourceTable(
  definition: ResourceDefinition,
  subresource: string,
  name = '',
): Readonly<Record<string, Handler>> {
  const { status, scale } = definition.subresources
  if (subresource === 'status' && status === true) return STATUS
  if (subresource === 'scale' && scale !== undefined) return SCALE
  const table = OTHERS[`${storageName(definition)}/${subresource}`]
  if (table === undefined) throw definition.origin === 'custom' ? notFound(definition, name) : noSuchPath()
  return table
}
