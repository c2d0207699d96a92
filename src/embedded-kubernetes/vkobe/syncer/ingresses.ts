/** The part of the syncer that copies the guest's Ingresses to the host, so that the host's ingress controller serves them. */
import { SERVICES } from '../../../api/builtin/core.ts'
import { HTTP_ROUTES } from '../../../api/builtin/gateway.ts'
import { INGRESS_CLASSES, INGRESSES, type Ingress } from '../../../api/builtin/networking.ts'
import type { KubeObject } from '../../../api/resource.ts'
import {
  BACKEND_LABEL,
  guestClass,
  planIngress,
  routesOf,
  serviceNamesOf,
} from '../../../core/sync/ingress/plan-ingress.ts'
import { isSynced } from '../../../core/sync/names.ts'
import type { IngressSettings } from '../../../core/sync/settings.ts'
import { refOf } from '../../../kube/client/request-path.ts'
import { enqueueOnChange } from '../../../kube/controller/sources.ts'
import { keyOf, objectKey } from '../../../kube/object-key.ts'
import type { Frame, Part } from './frame.ts'
import { keepInGuest } from './keep.ts'
import { cachedPair, createPairController, guestKeys } from './pair-controller.ts'

const ingressKeys = (backend: KubeObject): string[] =>
  backend.metadata.labels?.[BACKEND_LABEL] === undefined ? [] : guestKeys(backend)

export function createIngressPart(frame: Frame, settings: IngressSettings): Part {
  const { guest, host, place } = frame
  const ingresses = guest.cache(INGRESSES)
  const classes = guest.cache(INGRESS_CLASSES)
  const services = guest.cache(SERVICES)
  const backends = host.cache(SERVICES)
  ingresses.addIndex('services', (one) => serviceNamesOf(one).map((name) => keyOf(one.metadata.namespace, name)))
  ingresses.addIndex('routes', routesOf)
  const sharing = (ingress: Ingress) => [
    ...new Set(routesOf(ingress).flatMap((one) => ingresses.byIndex('routes', one))),
  ]
  backends.addIndex('ingress', ingressKeys)
  const routes = settings.gateway && host.cache(HTTP_ROUTES)
  routes?.addIndex('ingress', guestKeys)
  const routesFor = (key: string) => routes?.byIndex('ingress', key) ?? []
  const hostCopies = createPairController(frame, {
    type: INGRESSES,
    plan: (pair, { namespace, name }) =>
      planIngress({
        ...pair,
        place,
        settings,
        services: (pair.guest ? serviceNamesOf(pair.guest) : []).flatMap((one) => services.get(namespace, one) ?? []),
        backends: backends.byIndex('ingress', keyOf(namespace, name)),
        routes: routesFor(keyOf(namespace, name)),
        ownClasses: classes.list().flatMap((one) => (isSynced(one) ? [] : one.metadata.name)),
        rivals: (pair.guest ? sharing(pair.guest) : [])
          .filter((one) => objectKey(one) !== keyOf(namespace, name))
          .map((one) => ({
            guest: one,
            host: cachedPair(frame, INGRESSES, refOf(one)).host ?? routesFor(objectKey(one))[0],
          })),
      }),
    sources: (controller) => [
      enqueueOnChange(host.cache(INGRESSES), controller, (one) => sharing(one).map(objectKey)),
      enqueueOnChange(services, controller, (one) => ingresses.byIndex('services', objectKey(one)).map(objectKey)),
      enqueueOnChange(backends, controller, ingressKeys),
      ...(routes ? [enqueueOnChange(routes, controller, guestKeys)] : []),
      enqueueOnChange(classes, controller, () => ingresses.list().map(objectKey)),
    ],
  })
  return { controllers: [hostCopies, keepInGuest(frame, INGRESS_CLASSES, guestClass(settings))] }
}
