/** The guest's ServiceAccount tokens reach a pod through one Secret on the host. They are bound to the guest's pod and end with it. */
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
/** A token names the node of its pod. The first is written before there is one, so that the kubelet need not wait for it. */
const ISSUED_ON = syncerKey('node')

/** No Secret of the guest gets this name, because a namespace has no colon in its name. */
export const tokenSecretName = (namespace: string, pod: string): string =>
  hashedName(`token-${pod}`, `token:${namespace}/${pod}`)

export const tokenKey = ({ audience = '', expirationSeconds }: ServiceAccountTokenProjection): string =>
  hashedName('token', `${expirationSeconds}/${audience}`)

/** As the kubelet does: after 80% of the token's life, or after a day. */
export const renewAfterMs = (lifeSeconds: number): number => Math.min(lifeSeconds * 800, DAY_MS)

/** `secret` is the Secret of this very pod, if it exists. */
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

/** A kubelet reads a changed Secret when the pod changes, or else after a minute. A pod that is still starting changes anyway. */
export function planRemount(host: Pod, secret: Secret | undefined): Action[] {
  if (host.status?.phase !== 'Running' || secret?.metadata.annotations?.[ISSUED_ON] !== '') return []
  const metadata = { annotations: { [ISSUED_ON]: host.spec.nodeName } }
  return [{ kind: 'StrategicPatch', side: 'host', type: PODS, object: host, metadata }]
}
