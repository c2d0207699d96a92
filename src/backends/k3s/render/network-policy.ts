/** A member may reach its own pods, DNS, public addresses and what its pool names. Others may reach only its API port. */
import { isIP } from 'node:net'
import type { EgressRule } from '../../../api/v1alpha1/backend-k3s.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import { type Block, type Manifest, metadataOf } from '../../render/manifest.ts'
import { API_PORT, type K3sInput, settingsOf } from './input.ts'

/** The excepted ranges hold the host's API server, nodes and pods, and the metadata services of clouds. */
const PUBLIC = [
  {
    ipBlock: {
      cidr: '0.0.0.0/0',
      except: ['10.0.0.0/8', '100.64.0.0/10', '168.63.129.16/32', '169.254.0.0/16', '172.16.0.0/12', '192.168.0.0/16'],
    },
  },
  { ipBlock: { cidr: '2000::/3' } },
]
const DNS = ['UDP', 'TCP'].map((protocol) => ({ protocol, port: 53 }))
const DEFAULT_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443, 'postgres:': 5432 }
/** The ports of metadata services, API servers and kubelets are never opened to every address. */
const SENSITIVE_PORTS = new Set([80, 443, API_PORT, 8443, 10_250])

export function networkPolicy(input: K3sInput): Manifest | undefined {
  const { networkPolicy: enabled, allowEgress = [] } = settingsOf(input)
  if (!enabled) return undefined
  const podSelector = { matchLabels: { [Label.cluster]: input.name } }
  // Sorted, because the order of a map's keys must not change the spec hash.
  const mirrors = Object.values(input.cluster.registryMirrors ?? {})
    .flat()
    .sort()
  const implied = mirrors.concat(input.datastoreEndpoint ?? []).flatMap((url) => ruleFor(url) ?? [])
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: metadataOf(input, 'isolation'),
    spec: {
      podSelector,
      policyTypes: ['Ingress', 'Egress'],
      ingress: [{ from: [{ podSelector }] }, { ports: [{ protocol: 'TCP', port: API_PORT }] }],
      egress: [{ to: [{ podSelector }] }, { ports: DNS }, { to: PUBLIC }, ...[...implied, ...allowEgress].map(egress)],
    },
  }
}

/** Policies know no host names, so this is the narrowest rule that the URL alone allows. */
function ruleFor(text: string): EgressRule | undefined {
  const url = URL.parse(text)
  const port = url && (Number(url.port) || DEFAULT_PORTS[url.protocol])
  if (!url || !port) return undefined
  const host = url.hostname.replace(/^\[|\]$/g, '')
  if (isIP(host) !== 0) return { cidr: `${host}/${isIP(host) === 4 ? 32 : 128}`, ports: [port] }
  // A policy matches the target port of a Service, which the URL does not contain.
  const namespace = /\.([^.]+)\.svc(\.|$)/.exec(host)?.[1]
  if (namespace !== undefined) return { namespace }
  return SENSITIVE_PORTS.has(port) ? undefined : { ports: [port] }
}

function egress({ cidr, namespace, ports }: EgressRule): Block {
  const to: Block[] = []
  if (cidr !== undefined) to.push({ ipBlock: { cidr } })
  if (namespace !== undefined) {
    to.push({
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
      podSelector: { matchExpressions: [{ key: Label.cluster, operator: 'DoesNotExist' }] },
    })
  }
  return { to, ports: ports?.map((port) => ({ protocol: 'TCP', port })) }
}
