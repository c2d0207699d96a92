/**
 * Delivers the guest's ServiceAccount tokens to a pod, through one Secret per pod on the host. The tokens are bound to
 * the guest's pod, and become invalid when it is deleted.
 */
import type { Secret } from '../../api/builtin/core.ts'
import type { ServiceAccountTokenProjection } from '../../api/builtin/generated/types.ts'
import { PODS, type Pod } from '../../api/builtin/pod.ts'
import { parseTimestamp } from '../../api/timestamp.ts'
import { DAY_MS } from '../../base/day.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { type HostPlace, hashedName, hostMetadata, syncerKey } from './names.ts'
import { type Action, NOTHING, type Plan, type TokenRequest } from './plan.ts'
import { fileSourcesOf } from './pod-model.ts'

export const RENEW_AT = syncerKey('renew-at')
/**
 * The annotation of a token Secret that records the node its tokens were issued for. The first tokens are usually
 * issued before the pod has a node, so that the kubelet need not wait for them. They are replaced once it has one.
 */
const ISSUED_ON = syncerKey('node')

/**
 * Returns the name of a pod's token Secret on the host. It cannot collide with the copy of a guest's Secret, because
 * the hashed text starts with `token:` and no namespace has a colon in its name.
 */
export const tokenSecretName = (namespace: string, pod: string): string =>
  hashedName(`token-${pod}`, `token:${namespace}/${pod}`)

export const tokenKey = ({ audience = '', expirationSeconds }: ServiceAccountTokenProjection): string =>
  hashedName('token', `${expirationSeconds}/${audience}`)

/** Returns the age at which a token is renewed. As in the kubelet, that is 80% of its lifetime, or a day at most. */
export const renewAfterMs = (lifeSeconds: number): number => Math.min(lifeSeconds * 800, DAY_MS)

/**
 * Plans to issue a pod's tokens if they are missing, due for renewal, or issued for another node. `secret` must belong
 * to this very pod, and not to an earlier one of the same name.
 */
export function planTokens(pod: Pod, secret: Secret | undefined, place: HostPlace, now: number): Plan {
  const sources = fileSourcesOf(pod.spec).flatMap(({ serviceAccountToken }) => serviceAccountToken ?? [])
  if (sources.length === 0) return NOTHING
  const renewAt = parseTimestamp(secret?.metadata.annotations?.[RENEW_AT]) ?? now
  const { nodeName = '' } = pod.spec
  if (now < renewAt && (secret?.metadata.annotations?.[ISSUED_ON] ?? '') === nodeName)
    return { actions: [], requeueAfterMs: renewAt - now }
  const requests = [...new Map(sources.map((source) => [tokenKey(source), source]))].map(
    ([key, { audience, expirationSeconds }]) =>
      omitUndefined<TokenRequest>({ key, audience: audience || undefined, expirationSeconds }),
  )
  const { namespace = '', name } = pod.metadata
  const metadata = secret?.metadata ?? { ...hostMetadata(pod, place), name: tokenSecretName(namespace, name) }
  const annotations = { ...metadata.annotations, [ISSUED_ON]: nodeName }
  return {
    actions: [{ kind: 'WriteTokens', pod, requests, secret: { ...secret, metadata: { ...metadata, annotations } } }],
  }
}

/**
 * Annotates a running host pod whose first tokens are being replaced, so that the kubelet mounts the new ones at once.
 * A kubelet rereads a Secret when the pod changes, and otherwise after a minute. A pod that is still starting changes
 * anyway.
 */
export function planRemount(host: Pod, secret: Secret | undefined): Action[] {
  if (host.status?.phase !== 'Running' || secret?.metadata.annotations?.[ISSUED_ON] !== '') return []
  const metadata = { annotations: { [ISSUED_ON]: host.spec.nodeName } }
  return [{ kind: 'StrategicPatch', side: 'host', type: PODS, object: host, metadata }]
}
