/**
 * Syncs a guest's Ingress with its copy in the host cluster. The first case that applies decides:
 * - If the Ingress is gone, or its class belongs to a controller in the guest, the host copy and its backends are
 *   deleted.
 * - If it asks for something that is not allowed, they are deleted too, its address is cleared, and an Event says why.
 * - Otherwise its rules are copied to the host, and the host copy's address is copied to its status.
 *
 * If the pool has a Gateway, HTTPRoutes take the place of the host copy. The address is then the member's host name,
 * once the Gateway has accepted the routes.
 *
 * The host copy points to dedicated backend Services, which always select the guest's pods. A Service's ordinary host
 * copy would not do: a headless Service has none, and one that loses its selector could lead to any address until the
 * Ingress is removed.
 */
import { SERVICES, type Service } from '../../../api/builtin/core.ts'
import { HTTP_ROUTES } from '../../../api/builtin/gateway.ts'
import type { IngressServiceBackend, ServicePort } from '../../../api/builtin/generated/types.ts'
import { INGRESSES, type Ingress } from '../../../api/builtin/networking.ts'
import { type DraftObject, isDeleting, type KubeObject } from '../../../api/resource.ts'
import type { Note } from '../../../api/write.ts'
import { hostLabels } from '../labels.ts'
import { guestOf, hostMetadata, SYNCED_LABEL, syncerKey } from '../names.ts'
import { type Action, ignored, NOTHING, type Pair, type Plan, removeFromHost, warning } from '../plan.ts'
import { unparked } from '../services/address.ts'
import { ensure } from '../services/ensure.ts'
import type { IngressSettings } from '../settings.ts'
import { areAccepted, backendName, type ObservedRoutes, planRoutes, rejections } from './http-routes.ts'
import { CLASS_ANNOTATION, pathsOf, refusalsOf } from './refusals.ts'

export interface ObservedIngress extends Pair<Ingress>, ObservedRoutes {
  /** The host's Services that were created for an Ingress of this name. */
  readonly backends: readonly Service[]
  /** The IngressClasses of controllers that run in the guest. */
  readonly ownClasses: readonly string[]
  /** The guest's other Ingresses that claim a host and path of this one. A rival without a host copy gets no requests. */
  readonly rivals: readonly { readonly guest: Ingress | undefined; readonly host: KubeObject | undefined }[]
}

/** The label of a host Service that was created as the backend of an Ingress. */
export const BACKEND_LABEL = syncerKey('ingress-backend')

/** Returns the IngressClass `kobe` for the guest. It tells users and charts that Ingresses are served, and under which host name. */
export const guestClass = ({ host }: IngressSettings) => ({
  metadata: { name: 'kobe', labels: { [SYNCED_LABEL]: 'true' }, annotations: { [syncerKey('host')]: host } },
  spec: { controller: syncerKey('host-controller') },
})

export const serviceNamesOf = (ingress: Ingress): string[] => [
  ...new Set(pathsOf(ingress).flatMap(({ backend }) => backend.service?.name ?? [])),
]

/**
 * Returns the host and path of each rule, as keys for finding conflicts. An ingress controller sends the requests for
 * one such key to a single backend, however many Ingresses claim it.
 */
export const routesOf = ({ spec }: Ingress): string[] =>
  (spec?.rules ?? []).flatMap(({ host = '', http }) =>
    (http?.paths ?? []).map(({ path = '/', pathType }) =>
      pathType === 'Exact' ? `${host}${path} (exact)` : host + path.replace(/(?<=.)\/$/, ''),
    ),
  )

export function planIngress(observed: ObservedIngress): Plan {
  const { guest, host, services, backends, settings, ownClasses, routes = [] } = observed
  if (host !== undefined && guestOf(host) === undefined) return NOTHING
  const removal = [
    ...removeFromHost(INGRESSES, host),
    ...routes.flatMap((one) => removeFromHost(HTTP_ROUTES, one)),
    ...backends.flatMap((one) => removeFromHost(SERVICES, one)),
  ]
  if (guest === undefined || isDeleting(guest)) return { actions: removal }
  // The address is cleared before the host copy is deleted. Without the copy, it could not be told apart from an
  // address that the guest's own ingress controller has written.
  if (ownClasses.includes(classOf(guest)))
    return { actions: [...((host ?? routes[0]) ? planStatus(guest, undefined) : []), ...removal] }
  const refusals = refusalsOf(guest, services, settings)
  if (refusals.length > 0) {
    const note = warning('Refused', `This Ingress is not served. ${refusals.join(' ')}`)
    return { actions: [...removal, ...planStatus(guest, undefined)], notes: [note] }
  }
  return {
    actions: [...planBackends(guest, observed), ...planServing(guest, observed)],
    notes: [...notesOf(guest, observed), ...rejections(routes)],
  }
}

function planServing(guest: Ingress, observed: ObservedIngress): Action[] {
  const { host, settings, routes = [] } = observed
  if (settings.gateway === undefined)
    return [...planHostCopy(guest, observed), ...planStatus(guest, host?.status?.loadBalancer?.ingress)]
  return [
    ...planRoutes(guest, observed),
    ...planStatus(guest, areAccepted(routes) ? [{ hostname: settings.host }] : undefined),
  ]
}

const classOf = ({ metadata, spec }: Ingress): string =>
  spec?.ingressClassName ?? metadata.annotations?.[CLASS_ANNOTATION] ?? ''

function planBackends(guest: Ingress, { services, backends, place }: ObservedIngress): Action[] {
  const own = hostMetadata(guest, place)
  const wanted = new Map(services.map((service) => [backendName(guest, service.metadata.name), unparked(service)]))
  const writes = [...wanted].flatMap(([name, { metadata, spec = {} }]) => {
    const stored = backends.find((one) => one.metadata.name === name)
    const ports = spec.ports?.map(({ name, protocol, appProtocol, port, targetPort }) => {
      return { name, protocol, appProtocol, port, targetPort }
    })
    const selector = hostLabels(metadata.namespace ?? '', spec.selector)
    const backend = {
      metadata: { ...own, name, labels: { ...own.labels, [BACKEND_LABEL]: 'true' } },
      spec: { ...stored?.spec, ports, selector, publishNotReadyAddresses: spec.publishNotReadyAddresses },
    }
    return ensure({ side: 'host', type: SERVICES }, backend, stored)
  })
  const unused = backends.filter(({ metadata }) => !wanted.has(metadata.name))
  return [...unused.flatMap((one) => removeFromHost(SERVICES, one)), ...writes]
}

function planHostCopy(guest: Ingress, { host, place, settings }: ObservedIngress): Action[] {
  const { allowedAnnotations = [] } = settings
  const own = hostMetadata(guest, place)
  const isGuests = ([key]: [string, string]): boolean => key !== CLASS_ANNOTATION && allowedAnnotations.includes(key)
  const annotationsOf = (object?: DraftObject) => Object.entries(object?.metadata.annotations ?? {})
  const annotations = {
    ...Object.fromEntries(annotationsOf(host).filter((entry) => !isGuests(entry))),
    ...settings.annotations,
    ...Object.fromEntries(annotationsOf(guest).filter(isGuests)),
    ...own.annotations,
  }
  const write = { side: 'host', type: INGRESSES } as const
  const spec = hostCopySpec(guest, settings)
  if (host !== undefined) return [{ ...write, kind: 'Patch', object: host, metadata: { annotations }, spec }]
  const object = { metadata: { ...own, annotations }, spec }
  return [{ ...write, kind: 'Create', object }]
}

/**
 * Returns the spec of the Ingress's host copy. The guest's TLS Secrets are never passed on, because an ingress
 * controller chooses among all certificates by the names inside them, so one could be served for someone else's host.
 */
function hostCopySpec(guest: Ingress, { className, tls }: IngressSettings): object {
  const rules = (guest.spec?.rules ?? []).map(({ host, http }) => ({
    host,
    http: http && {
      paths: http.paths.map(({ path, pathType, backend: { service } }) => ({
        path,
        pathType,
        backend: { service: { name: backendName(guest, service?.name ?? ''), port: service?.port } },
      })),
    },
  }))
  const hosts = [...new Set(rules.map(({ host }) => host))]
  return { ingressClassName: className, rules, tls: tls ? [{ hosts }] : undefined }
}

function planStatus(guest: Ingress, ingress: readonly object[] | undefined): Action[] {
  if (ingress === undefined && guest.status?.loadBalancer?.ingress === undefined) return []
  return [{ kind: 'PatchStatus', side: 'guest', type: INGRESSES, object: guest, status: { loadBalancer: { ingress } } }]
}

/** Returns the start of a warning if the backend's Service or port does not exist in the guest, and otherwise an empty list. */
function missingOf({ name, port }: IngressServiceBackend, services: readonly Service[]): string[] {
  const service = services.find(({ metadata }) => metadata.name === name)
  if (service === undefined) return [`The Service ${name} does not exist`]
  const isNamed = (one: ServicePort): boolean => (port?.name ? one.name === port.name : one.port === port?.number)
  return service.spec?.ports?.some(isNamed) ? [] : [`The Service ${name} has no port ${port?.name || port?.number}`]
}

function notesOf(guest: Ingress, { services, rivals }: ObservedIngress): Note[] {
  const missing = pathsOf(guest).flatMap(({ backend: { service } }) => (service ? missingOf(service, services) : []))
  const conflictWith = (rival: Ingress): Note => {
    const shared = routesOf(rival).filter((route) => routesOf(guest).includes(route))
    const other = `${rival.metadata.namespace}/${rival.metadata.name}`
    return warning(
      'RouteConflict',
      `The Ingress ${other} also claims ${shared.join(', ')}. Only one gets the requests.`,
    )
  }
  return [
    ...[...new Set(missing)].map((what) => warning('ServiceMissing', `${what}, so its paths do not answer.`)),
    ...rivals.flatMap((rival) => (rival.guest && rival.host ? conflictWith(rival.guest) : [])),
    ...ignored(guest.spec?.tls?.some(({ secretName }) => secretName) ? ['spec.tls.secretName'] : []),
  ]
}
