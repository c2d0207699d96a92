/** The rules that the network policies of all backends share. */

import { isIP } from 'node:net'
import type { EgressRule } from '../../api/v1alpha1/backend-k3s.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { unbracketed } from '../../base/unbracketed.ts'
import type { Block } from './manifest.ts'

/** The excepted ranges hold the host's API server, nodes and pods, and the metadata services of clouds. */
export const PUBLIC = [
  {
    ipBlock: {
      cidr: '0.0.0.0/0',
      except: ['10.0.0.0/8', '100.64.0.0/10', '168.63.129.16/32', '169.254.0.0/16', '172.16.0.0/12', '192.168.0.0/16'],
    },
  },
  { ipBlock: { cidr: '2000::/3' } },
]
export const DNS = ['UDP', 'TCP'].map((protocol) => ({ protocol, port: 53 }))
const DEFAULT_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443, 'postgres:': 5432 }
/** The ports of metadata services, API servers and kubelets are never opened to every address. */
const SENSITIVE_PORTS = new Set([80, 443, 6443, 8443, 10_250])

export const rangeOf = (address: string): string => `${address}/${isIP(address) === 4 ? 32 : 128}`

export const namespaceNamed = (name: string): Block => ({ matchLabels: { 'kubernetes.io/metadata.name': name } })

/** Selects the pods of a namespace, except those of members. */
const podsOf = (namespace: string): Block => ({
  namespaceSelector: namespaceNamed(namespace),
  podSelector: { matchExpressions: [{ key: Label.cluster, operator: 'DoesNotExist' }] },
})

/** Policies know no host names, so this is the narrowest rule that the URL alone allows. */
export function ruleFor(text: string): EgressRule | undefined {
  const url = URL.parse(text)
  const port = url && (Number(url.port) || DEFAULT_PORTS[url.protocol])
  if (!url || !port) return undefined
  const host = unbracketed(url.hostname)
  if (isIP(host) !== 0) return { cidr: rangeOf(host), ports: [port] }
  // A policy matches the target port of a Service, which the URL does not contain.
  const namespace = /\.([^.]+)\.svc(\.|$)/.exec(host)?.[1]
  if (namespace !== undefined) return { namespace }
  return SENSITIVE_PORTS.has(port) ? undefined : { ports: [port] }
}

export function egress({ cidr, namespace, ports }: EgressRule): Block {
  const to: Block[] = []
  if (cidr !== undefined) to.push({ ipBlock: { cidr } })
  if (namespace !== undefined) to.push(podsOf(namespace))
  return { to, ports: ports?.map((port) => ({ protocol: 'TCP', port })) }
}
