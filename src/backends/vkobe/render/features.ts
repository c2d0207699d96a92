/**
 * Renders what a pool's `ingress` and `metricsApi` settings add to a member. Without those settings nothing is added,
 * so other pools keep their spec hash.
 */

import { memberHost } from '../../../core/lease/url.ts'
import type { SyncerSettings } from '../../../core/sync/settings.ts'
import type { Block } from '../../parts/render/manifest.ts'
import { podsOf } from '../../parts/render/network-rules.ts'
import { PKI_DIR } from './control-plane.ts'
import { METRICS_API_PORT, settingsOf, type VkobeInput } from './input.ts'

export const FRONT_PROXY_CA = 'front-proxy-ca.crt'

/** Returns the name of the syncer's additional ClusterRoleBinding for reading metrics. */
export const metricsBindingOf = (guestNamespace: string): string => `${guestNamespace}-metrics`

/** Returns the peers from `ingress.allowFrom`, such as the host's ingress controller, which the guest's NetworkPolicy admits. */
export const ingressController = (input: VkobeInput): Block[] =>
  (settingsOf(input).ingress?.allowFrom ?? []).flatMap(({ cidr, namespace }) => [
    ...(cidr === undefined ? [] : [{ ipBlock: { cidr } }]),
    ...(namespace === undefined ? [] : [podsOf(namespace)]),
  ])

export function featureSettings(input: VkobeInput): Pick<SyncerSettings, 'ingress' | 'metricsApi'> {
  const { ingress, metricsApi } = settingsOf(input)
  const { annotations, allowedAnnotations, ignoredAnnotations, gateway } = ingress ?? {}
  return {
    ingress: ingress && {
      host: memberHost(input, ingress),
      className: ingress.className,
      tls: ingress.scheme === 'https',
      annotations,
      allowedAnnotations,
      ignoredAnnotations,
      gateway,
    },
    metricsApi: metricsApi ? { port: METRICS_API_PORT, clientCaFile: `${PKI_DIR}/${FRONT_PROXY_CA}` } : undefined,
  }
}
