/**
 * Finds the Service that a URL of `kobe node drill` calls. A URL whose host is not a Service of the cluster is refused,
 * because it would pass whatever happens to the workers.
 */

import type { Service } from '../../api/builtin/core.ts'
import { someOf } from '../../base/some-of.ts'

export interface DrillTarget {
  readonly url: string
  readonly address: string
  readonly service: Service
}

function hostsOf(
  { metadata: { name, namespace }, spec, status }: Service,
  defaultNamespace: string,
): (string | undefined)[] {
  return [
    namespace === defaultNamespace ? name : undefined,
    ...['', '.svc', '.svc.cluster.local', '.svc.cluster.local.'].map((rest) => `${name}.${namespace}${rest}`),
    spec?.clusterIP,
    ...(status?.loadBalancer?.ingress ?? []).map(({ ip }) => ip),
  ]
}

/** Returns the Service and the cluster IP that the URL calls, or a message that says why the URL cannot be used. */
export function drillTarget(url: URL, services: readonly Service[], namespace: string): DrillTarget | string {
  const service = services.find((one) => hostsOf(one, namespace).includes(url.hostname))
  if (service === undefined) {
    const known = services
      .filter(({ spec }) => spec?.selector)
      .map(({ metadata }) => `${metadata.name}.${metadata.namespace}`)
    return `${url.hostname} is not a Service; this cluster has ${someOf(known) || 'none with pods'}`
  }
  const { clusterIP, selector, ports = [] } = service.spec ?? {}
  const subject = `the Service ${service.metadata.name}`
  if (!clusterIP || clusterIP === 'None') return `${subject} has no cluster IP`
  if (selector === undefined) return `${subject} selects no pods`
  const port = Number(url.port || (url.protocol === 'https:' ? 443 : 80))
  if (!ports.some((one) => one.port === port))
    return `${subject} has no port ${port}, only ${ports.map((one) => one.port).join(', ')}`
  return { url: url.href, address: clusterIP, service }
}
