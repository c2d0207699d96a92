/**
 * Renders the NetworkPolicy that isolates a k3s member. The member may reach its own pods, DNS, public addresses and
 * the destinations that its pool names. Other pods may reach only its API port.
 */
import { Label } from '../../../api/v1alpha1/labels.ts'
import { type Manifest, metadataOf } from '../../parts/render/manifest.ts'
import { ruleFor, toAllowed, toHostDns, toPublic } from '../../parts/render/network-rules.ts'
import { API_PORT, type K3sInput, settingsOf } from './input.ts'

export function networkPolicy(input: K3sInput): Manifest | undefined {
  const { networkPolicy: enabled, allowEgress = [], blockEgress, registries = [] } = settingsOf(input)
  if (!enabled) return undefined
  const podSelector = { matchLabels: { [Label.cluster]: input.name } }
  // The mirrors are sorted, because the order of a map's keys must not change the spec hash.
  const mirrors = Object.values(input.cluster.registryMirrors ?? {})
    .flat()
    .sort()
  const hosts = registries.map(({ host }) => `https://${host}`)
  const implied = mirrors.concat(hosts, input.datastoreEndpoint ?? []).flatMap((url) => ruleFor(url) ?? [])
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: metadataOf(input, 'isolation'),
    spec: {
      podSelector,
      policyTypes: ['Ingress', 'Egress'],
      ingress: [{ from: [{ podSelector }] }, { ports: [{ protocol: 'TCP', port: API_PORT }] }],
      egress: [
        { to: [{ podSelector }] },
        ...toHostDns(input),
        toPublic(input, blockEgress),
        ...toAllowed(input, [...implied, ...allowEgress]),
      ],
    },
  }
}
