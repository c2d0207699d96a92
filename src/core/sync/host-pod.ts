/** Builds the host pod of a guest pod: first the allow-list, then the host's names, the guest's DNS and the pool's policy. */
import type { Pod, PodSpec, Volume } from '../../api/builtin/pod.ts'
import type { Draft } from '../../api/resource.ts'
import { canonicalJson } from '../../base/canonical-json.ts'
import { sha256Hex } from '../../base/sha256.ts'
import { allowed, type Findings } from './allow-list.ts'
import { autoscalerAnnotations } from './autoscaler.ts'
import { fieldAnnotations, hostFieldRef } from './downward-api.ts'
import { type ContainerInput, hostContainer, withHostNames } from './host-container.ts'
import { hostPlacement, judgePlacement, type PlacementInput } from './host-placement.ts'
import { withFullName } from './hosts-file.ts'
import { hostLabels } from './labels.ts'
import { HOST_GATE, hostMetadata, hostName, syncerKey } from './names.ts'
import { POD_FIELDS } from './pod-fields.ts'
import { claimNameOf, type FileSource } from './pod-model.ts'
import { clusterDomainOf } from './settings.ts'
import { tokenKey, tokenSecretName } from './tokens.ts'

export type HostPodInput = ContainerInput & PlacementInput

/**
 * The annotations that record a digest of the images, resources and eviction settings last sent to the host. Changes
 * are detected by these digests, because an admission webhook on the host may have rewritten the values in the host
 * pod.
 */
export const SENT_IMAGES = syncerKey('images')
export const SENT_RESOURCES = syncerKey('resources')
export const SENT_EVICTION = syncerKey('eviction')

/** Returns the host pod, and the fields that were dropped or refused. The pod may be created only if `refused` is empty. */
export function hostPod(input: HostPodInput): Findings & { readonly pod: Draft<Pod> } {
  const { guest, place } = input
  const { namespace = '', name, labels } = guest.metadata
  const findings: Findings = { dropped: [], refused: [] }
  const kept = allowed(guest.spec, POD_FIELDS, 'spec', findings) as PodSpec
  judgePlacement(input, findings)
  const { containers, initContainers = [], volumes = [], imagePullSecrets = [] } = kept
  const spec = {
    ...kept,
    ...hostPlacement(kept, input),
    ...hostDns(kept, input),
    containers: containers.map((container) => hostContainer(container, input)),
    initContainers: initContainers.map((container) => hostContainer(container, input)),
    volumes: volumes.map((volume) => hostVolume(volume, input)),
    imagePullSecrets: imagePullSecrets.flatMap((one) => (one.name ? [{ name: hostName(namespace, one.name) }] : [])),
    hostname: kept.hostname || name.replaceAll('.', '-').slice(0, 63).replace(/-+$/, ''),
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    ...(Boolean(guest.spec.readinessGates?.length) && { readinessGates: [{ conditionType: HOST_GATE }] }),
  }
  const own = hostMetadata(guest, place)
  const metadata = {
    ...own,
    labels: { ...own.labels, ...hostLabels(namespace, labels) },
    annotations: { ...own.annotations, ...followedAnnotations(guest), ...autoscalerAnnotations(guest) },
  }
  return { ...findings, pod: { metadata, spec: named(spec, input, findings) } }
}

function named(spec: PodSpec, { guest, settings }: HostPodInput, findings: Findings): PodSpec {
  const { subdomain } = guest.spec
  const { hostsImage, hostAssignsUsers } = settings.policy
  if (!subdomain) return spec
  if (hostsImage !== undefined)
    return withFullName(
      spec,
      `${subdomain}.${guest.metadata.namespace}.svc.${clusterDomainOf(settings)}`,
      hostsImage,
      hostAssignsUsers,
    )
  findings.dropped.push('spec.subdomain in /etc/hosts (the pool needs guests.hostsImage)')
  return spec
}

/** Returns a strategic merge patch for a pod spec that sets one field of every container to its value in `pod`. */
export function ofContainers(pod: Pod, field: 'image' | 'resources'): object {
  const { containers, initContainers } = pod.spec
  const select = (list: PodSpec['containers']): object[] => list.map((one) => ({ name: one.name, [field]: one[field] }))
  return { containers: select(containers), ...(initContainers && { initContainers: select(initContainers) }) }
}

/** Returns the annotations of the host pod that must be updated when the guest's pod changes. */
export function followedAnnotations(guest: Pod): Record<string, string> {
  const digest = (sent: object): string => sha256Hex(canonicalJson(sent)).slice(0, 16)
  return {
    ...fieldAnnotations(guest),
    [SENT_IMAGES]: digest(ofContainers(guest, 'image')),
    [SENT_RESOURCES]: digest(ofContainers(guest, 'resources')),
    [SENT_EVICTION]: digest(autoscalerAnnotations(guest)),
  }
}

function hostDns(spec: PodSpec, { guest, settings }: HostPodInput): Partial<PodSpec> {
  const { dnsPolicy, dnsConfig: { nameservers = [], searches = [], options = [] } = {}, hostAliases = [] } = spec
  const domain = clusterDomainOf(settings)
  if (dnsPolicy === 'Default' || dnsPolicy === 'None') {
    const hostnames = ['kubernetes.default.svc', `kubernetes.default.svc.${domain}`]
    return { hostAliases: [...hostAliases, { ip: settings.apiIp, hostnames }] }
  }
  return {
    dnsPolicy: 'None',
    dnsConfig: {
      // A resolver uses three name servers at most.
      nameservers: [...new Set([settings.dnsIp, ...nameservers])].slice(0, 3),
      searches: [...new Set([`${guest.metadata.namespace}.svc.${domain}`, `svc.${domain}`, domain, ...searches])],
      options: options.some(({ name }) => name === 'ndots') ? options : [{ name: 'ndots', value: '5' }, ...options],
    },
  }
}

function hostVolume(volume: Volume, { guest, settings }: HostPodInput): Volume {
  const { name, projected, image, persistentVolumeClaim } = volume
  const claim = claimNameOf(guest, volume)
  if (claim !== undefined) {
    const claimName = hostName(guest.metadata.namespace ?? '', claim)
    return { name, persistentVolumeClaim: { ...persistentVolumeClaim, claimName } }
  }
  if (image !== undefined && settings.policy.alwaysPullImages)
    return { name, image: { ...image, pullPolicy: 'Always' } }
  if (projected === undefined) return { ...hostFiles(guest, volume), name }
  return { name, projected: { ...projected, sources: (projected.sources ?? []).map((one) => hostFiles(guest, one)) } }
}

function hostFiles(pod: Pod, source: FileSource): FileSource {
  const { serviceAccountToken: token, downwardAPI } = source
  if (token !== undefined) {
    const name = tokenSecretName(pod.metadata.namespace ?? '', pod.metadata.name)
    const secret = { name, items: [{ key: tokenKey(token), path: token.path }] }
    return { secret }
  }
  if (downwardAPI === undefined) return withHostNames(pod, source, ['configMap', 'secret'])
  const items = (downwardAPI.items ?? []).map(({ fieldRef, ...item }) =>
    fieldRef ? { ...item, fieldRef: hostFieldRef(fieldRef.fieldPath) } : item,
  )
  return { downwardAPI: { ...downwardAPI, items } }
}
