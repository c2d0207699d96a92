/**
 * Translates a guest's Ingress into HTTPRoutes on the pool's Gateway. The rules of an HTTPRoute apply to all of its
 * hostnames, so each hostname gets routes of its own.
 * IMPORTANT: the Ingress must have passed `refusalsOf`, because a route without a hostname would serve every hostname
 * of the Gateway.
 */
import type { Service } from '../../../api/builtin/core.ts'
import { HTTP_ROUTES, type HttpRoute } from '../../../api/builtin/gateway.ts'
import type { HTTPIngressPath } from '../../../api/builtin/generated/types.ts'
import type { Ingress } from '../../../api/builtin/networking.ts'
import type { Note } from '../../../api/write.ts'
import { type HostPlace, hashedName, hostMetadata } from '../names.ts'
import { type Action, removeFromHost, warning } from '../plan.ts'
import { ensure } from '../services/ensure.ts'
import type { IngressSettings } from '../settings.ts'
import { CLASS_ANNOTATION } from './refusals.ts'

/** The maximum number of rules that the Gateway API allows in one HTTPRoute. */
const MAX_RULES = 16

export interface ObservedRoutes {
  readonly place: HostPlace
  readonly settings: IngressSettings
  /** The guest's Services that the Ingress refers to, as far as they exist. */
  readonly services: readonly Service[]
  /** The host's HTTPRoutes that were created for an Ingress of this name. */
  readonly routes?: readonly HttpRoute[]
}

/**
 * Returns the name of the host Service that backs `service` for this Ingress. No ordinary host copy of a Service ends
 * in `-ingress`, so none of the guest's EndpointSlices can attach to this one.
 */
export const backendName = ({ metadata: { namespace, name } }: Ingress, service: string): string =>
  `${hashedName(service.slice(0, 40), `${namespace}/${name}/${service}`)}-ingress`

/**
 * Returns the actions that create, update and delete the host's HTTPRoutes for an Ingress. The routes spell out the
 * CRD's defaults, so that a stored route equals the wanted one and is not written again.
 */
export function planRoutes(guest: Ingress, { place, settings, services, routes = [] }: ObservedRoutes): Action[] {
  const own = hostMetadata(guest, place)
  const allowed = (settings.allowedAnnotations ?? []).filter((key) => key !== CLASS_ANNOTATION)
  const ofGuest = Object.entries(guest.metadata.annotations ?? {}).filter(([key]) => allowed.includes(key))
  const annotations = { ...settings.annotations, ...Object.fromEntries(ofGuest), ...own.annotations }
  const parentRefs = [{ group: HTTP_ROUTES.group, kind: 'Gateway', ...settings.gateway }]
  const wanted = [...Map.groupBy(guest.spec?.rules ?? [], ({ host }) => host)].flatMap(([host, ofHost]) => {
    const rules = ofHost.flatMap(({ http }) => http?.paths ?? []).map((path) => ruleOf(guest, path, services))
    return Array.from({ length: Math.ceil(rules.length / MAX_RULES) }, (_, part) => ({
      metadata: {
        ...own,
        name: hashedName(guest.metadata.name.slice(0, 40), `${own.name}/${host}/${part}`),
        annotations,
      },
      spec: { parentRefs, hostnames: [host], rules: rules.slice(part * MAX_RULES, (part + 1) * MAX_RULES) },
    }))
  })
  const storedAs = (name: string) => routes.find(({ metadata }) => metadata.name === name)
  const unused = routes.filter((route) => !wanted.some(({ metadata }) => metadata.name === route.metadata.name))
  return [
    ...unused.flatMap((route) => removeFromHost(HTTP_ROUTES, route)),
    ...wanted.flatMap((route) =>
      ensure({ side: 'host', type: HTTP_ROUTES }, route, storedAs(route.metadata.name), allowed),
    ),
  ]
}

/**
 * Returns the HTTPRoute rule for one Ingress path. A named port is resolved to its number, because a route takes only
 * numbers. If the port does not exist, the rule has no backend, and the Gateway answers with 500.
 */
function ruleOf(
  guest: Ingress,
  { path, pathType, backend: { service } }: HTTPIngressPath,
  services: readonly Service[],
) {
  const { name = '', port: wanted } = service ?? {}
  const ports = services.find(({ metadata }) => metadata.name === name)?.spec?.ports ?? []
  const found = ports.filter((one) => (wanted?.name ? one.name === wanted.name : one.port === wanted?.number))
  const [port] = found.map((one) => one.port)
  return {
    matches: [{ path: { type: pathType === 'Exact' ? 'Exact' : 'PathPrefix', value: path || '/' } }],
    ...(port && { backendRefs: [{ group: '', kind: 'Service', name: backendName(guest, name), port, weight: 1 }] }),
  }
}

const acceptanceOf = ({ status }: HttpRoute) =>
  status?.parents?.flatMap(({ conditions = [] }) => conditions).find(({ type }) => type === 'Accepted')

export const areAccepted = (routes: readonly HttpRoute[]): boolean =>
  routes.length > 0 && routes.every((route) => acceptanceOf(route)?.status === 'True')

export function rejections(routes: readonly HttpRoute[]): Note[] {
  const rejected = routes.map(acceptanceOf).find((condition) => condition?.status === 'False')
  const message = `The pool's Gateway does not accept the route (${rejected?.reason}). Have its listeners checked for allowedRoutes and hostname.`
  return rejected === undefined ? [] : [warning('NotAccepted', message)]
}
