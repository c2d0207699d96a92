/** Helpers for an embedded API server in a cluster with real networking, where the cluster IPs of Services are routed to pods. */
import { isIP } from 'node:net'
import type { Service } from '../api/builtin/core.ts'
import { formatTimestamp } from '../api/timestamp.ts'

/**
 * Returns a list with the ServiceCIDR object `kubernetes` for the given ranges, or an empty list if `cidrs` is
 * undefined. Network plugins and operators learn the Service range from that object.
 */
export function serviceRanges(cidrs: readonly string[] | undefined) {
  if (cidrs === undefined) return []
  const lastTransitionTime = formatTimestamp(Date.now())
  const ready = { type: 'Ready', status: 'True', reason: 'FromHost', message: '', lastTransitionTime }
  const head = { apiVersion: 'networking.k8s.io/v1', kind: 'ServiceCIDR', metadata: { name: 'kubernetes' } }
  const object = { ...head, spec: { cidrs }, status: { conditions: [ready] } }
  return [{ resource: 'servicecidrs.networking.k8s.io', object }]
}

/** Returns the cluster IP and port at which the API server calls a Service. kube-proxy routes that address to the pods. */
export function reachService({ port }: { readonly port: number }, service: object) {
  const { clusterIP: host = '' } = (service as Service).spec ?? {}
  if (isIP(host) === 0) throw new Error('cannot route to a Service without a cluster IP')
  return { host, port }
}
