/** Sends kube-apiserver's warnings about fields that are valid but probably mistaken. It is a plugin so that it is loaded on first use. */
import { at, listAt, numberAt, textAt } from '../../builtin/fields.ts'
import type { StoredObject } from '../../registry/resource-definition.ts'
import type { AdmissionHost, Plugin } from '../plugin.ts'
import { claimWarnings, eachAt, oldAnnotations, oldLabelsInTerm, oldVolumeTypes, when } from './findings.ts'
import type { WarnedKind } from './kinds.ts'
import { podWarnings } from './pod-warnings.ts'

/** Returns the warnings about an object. `old` is the stored object, or undefined if the object is being created. */
type Judge = (object: StoredObject, old: StoredObject | undefined) => string[]

const OLD_CLASS = 'volume.beta.kubernetes.io/storage-class'

const template =
  (path: string): Judge =>
  (object, old) =>
    old !== undefined && old.metadata.generation === object.metadata.generation
      ? []
      : podWarnings(at(object, path), `${path}.`)

const ofNew =
  (judge: (object: StoredObject) => string[]): Judge =>
  (object, old) =>
    old === undefined ? judge(object) : []

const all =
  (...judges: Judge[]): Judge =>
  (object, old) =>
    judges.flatMap((judge) => judge(object, old))

const hostName = (use: string): Judge =>
  ofNew(({ metadata: { name } }) => {
    const faults = [
      ...when(name.length > 63, 'must be no more than 63 characters'),
      ...when(name.includes('.'), 'must not contain dots'),
    ]
    return when(
      faults.length,
      `metadata.name: this is used in ${use}, which can result in surprising behavior; a DNS label is recommended: [${faults.join(' ')}]`,
    )
  })

const podNames = hostName('Pod names and hostnames')
const workload = template('spec.template')

const JUDGES: Readonly<Record<WarnedKind, Judge>> = {
  Pod: all(
    hostName("the Pod's hostname"),
    ofNew((pod) => podWarnings(pod, '')),
  ),
  PodTemplate: template('template'),
  ReplicationController: all(podNames, workload),
  ReplicaSet: all(podNames, workload),
  Deployment: all(podNames, workload),
  DaemonSet: workload,
  Job: all(podNames, workload),
  CronJob: all(podNames, template('spec.jobTemplate.spec.template')),
  StatefulSet: all(workload, (set) => [
    ...eachAt(set, ['', 'spec.volumeClaimTemplates'], (claim, path) => claimWarnings(at(claim, 'spec'), path)),
    ...when(
      numberAt(set, 'spec.revisionHistoryLimit') < 0,
      'spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended',
    ),
  ]),
  PersistentVolumeClaim: (claim) => [
    ...oldAnnotations(claim, '', { [OLD_CLASS]: 'deprecated since v1.8; use "storageClassName" attribute instead' }),
    ...claimWarnings(at(claim, 'spec'), 'spec'),
  ],
  PersistentVolume: (volume) => [
    ...oldAnnotations(volume, '', {
      [OLD_CLASS]: 'deprecated since v1.8; use "storageClassName" attribute instead',
      'volume.beta.kubernetes.io/mount-options': 'deprecated since v1.31; use "mountOptions" attribute instead',
    }),
    ...when(
      at(volume, 'spec.persistentVolumeReclaimPolicy') === 'Recycle',
      'spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.',
    ),
    ...eachAt(volume, ['', 'spec.nodeAffinity.required.nodeSelectorTerms'], oldLabelsInTerm),
    ...oldVolumeTypes(at(volume, 'spec'), 'spec'),
  ],
  Ingress: ofNew((ingress) =>
    when(
      ingress.metadata.annotations?.['kubernetes.io/ingress.class'] !== undefined &&
        !at(ingress, 'spec.ingressClassName'),
      `annotation "kubernetes.io/ingress.class" is deprecated, please use 'spec.ingressClassName' instead`,
    ),
  ),
  Service: serviceWarnings,
}

function serviceWarnings(service: StoredObject): string[] {
  const type = textAt(service, 'spec.type')
  const isHeadless = type === 'ClusterIP' && at(service, 'spec.clusterIP') === 'None'
  const isAlias = type === 'ExternalName'
  const hasExternal = listAt(service, 'spec.externalIPs').length > 0
  const hints = 'service.kubernetes.io/topology-aware-hints'
  const ignored = {
    loadBalancerIP: at(service, 'spec.loadBalancerIP'),
    externalIPs: hasExternal,
    SessionAffinity: at(service, 'spec.sessionAffinity') === 'ClientIP',
  }
  return [
    ...when(
      service.metadata.annotations?.[hints] !== undefined,
      `annotation ${hints} is deprecated, please use service.kubernetes.io/topology-mode instead`,
    ),
    ...Object.entries(ignored).flatMap(([field, isSet]) =>
      when(isHeadless && isSet, `spec.${field} is ignored for headless services`),
    ),
    ...when(
      hasExternal && !isHeadless && !isAlias,
      'spec.externalIPs is deprecated and may no longer be implemented in some clusters',
    ),
    ...when(hasExternal && isAlias, 'spec.externalIPs is ignored when spec.type is "ExternalName"'),
    ...when(
      !isAlias && at(service, 'spec.externalName'),
      'spec.externalName is ignored when spec.type is not "ExternalName"',
    ),
    ...when(
      at(service, 'spec.trafficDistribution') === 'PreferClose',
      'spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"',
    ),
  ]
}

export const fieldWarnings: Plugin = {
  validate({ definition, object, oldObject, warn }) {
    if (object !== undefined) for (const text of JUDGES[definition.kind as WarnedKind](object, oldObject)) warn(text)
  },
}

/** Sends the warning of the server's owner about a NetworkPolicy. kube-apiserver has none, because it cannot know. */
export const policyWarning = ({ core }: AdmissionHost): Plugin => ({
  validate({ namespace, name, dryRun, warn }) {
    const text = core.onNetworkPolicy?.({ namespace, name, dryRun })
    if (text !== undefined) warn(text)
  },
})
