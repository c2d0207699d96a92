/** Lists the API versions that Kubernetes releases stop serving, and detects objects that clients still write in such a version. */

import { LAST_APPLIED } from '../../../api/last-applied.ts'
import type { KubeObject } from '../../../api/resource.ts'
import { isRecord } from '../../../base/is-record.ts'
import { parseJson } from '../../../base/parse-json.ts'

export interface RemovedApi {
  /** The first minor release of Kubernetes that does not serve this API version. */
  readonly minor: number
  readonly group: string
  readonly version: string
  readonly plural: string
}

const removed = (minor: number, group: string, version: string, plurals: readonly string[]): RemovedApi[] =>
  plurals.map((plural) => ({ minor, group, version, plural }))

const FLOW_CONTROL = ['flowschemas', 'prioritylevelconfigurations']
const DEVICES = ['deviceclasses', 'resourceclaims', 'resourceclaimtemplates', 'resourceslices']

/**
 * The beta versions of stored resources that Kubernetes removes, from the lifecycle metadata of k8s.io/api for
 * Kubernetes 1.38. Alpha versions can disappear in any release and are not listed.
 */
export const REMOVED_APIS: readonly RemovedApi[] = [
  ...removed(26, 'autoscaling', 'v2beta2', ['horizontalpodautoscalers']),
  ...removed(26, 'flowcontrol.apiserver.k8s.io', 'v1beta1', FLOW_CONTROL),
  ...removed(27, 'storage.k8s.io', 'v1beta1', ['csistoragecapacities']),
  ...removed(29, 'flowcontrol.apiserver.k8s.io', 'v1beta2', FLOW_CONTROL),
  ...removed(32, 'flowcontrol.apiserver.k8s.io', 'v1beta3', FLOW_CONTROL),
  ...removed(34, 'admissionregistration.k8s.io', 'v1beta1', [
    'validatingadmissionpolicies',
    'validatingadmissionpolicybindings',
  ]),
  ...removed(37, 'networking.k8s.io', 'v1beta1', ['ipaddresses', 'servicecidrs']),
  ...removed(37, 'storage.k8s.io', 'v1beta1', ['volumeattributesclasses']),
  ...removed(38, 'resource.k8s.io', 'v1beta1', DEVICES),
  ...removed(39, 'resource.k8s.io', 'v1beta2', DEVICES),
  ...removed(39, 'coordination.k8s.io', 'v1beta1', ['leasecandidates']),
  ...removed(40, 'admissionregistration.k8s.io', 'v1beta1', [
    'mutatingadmissionpolicies',
    'mutatingadmissionpolicybindings',
  ]),
  ...removed(40, 'certificates.k8s.io', 'v1beta1', ['clustertrustbundles', 'podcertificaterequests']),
  ...removed(40, 'storagemigration.k8s.io', 'v1beta1', ['storageversionmigrations']),
]

/** The range of target minor releases that `REMOVED_APIS` covers. */
export const KNOWN_MINORS = { first: 26, last: 40 } as const

/** Matches the field managers of Kubernetes' own components. Their writes are ignored, because they are upgraded with the cluster. */
const CONTROL_PLANE = /^(kube-apiserver|kube-controller-manager|kube-scheduler|kubelet|api-priority-and-fairness-.*)$/

/**
 * Returns the client that still writes the object in `apiVersion`, or undefined if none does. The API server converts
 * every object to the version that is asked for, so only `managedFields` and the last-applied annotation can tell. Only
 * each client's latest entry counts, because the entries of plain updates outlive a migration.
 */
export function writerUsing({ metadata }: KubeObject, apiVersion: string): string | undefined {
  // Anyone can write the annotation, so invalid JSON is ignored.
  const lastApplied = parseJson(metadata.annotations?.[LAST_APPLIED] ?? '{}')
  if (isRecord(lastApplied) && lastApplied['apiVersion'] === apiVersion) return 'kubectl apply'
  // The times in `managedFields` are whole seconds. Within one second, a write in another API version counts as the later one.
  const order = (entry: Record<string, unknown>): string =>
    `${entry['time']} ${entry['apiVersion'] === apiVersion ? 0 : 1}`
  const entries = (metadata.managedFields ?? [])
    .filter(isRecord)
    .filter(({ manager }) => !CONTROL_PLANE.test(String(manager)))
    .toSorted((a, b) => order(a).localeCompare(order(b)))
  const current = [...new Map(entries.map((entry) => [clientOf(entry), entry])).values()]
  const writer = current.find((entry) => entry['apiVersion'] === apiVersion)
  return writer && String(writer['manager'])
}

/**
 * Returns the client behind a `managedFields` entry. kubectl uses a field manager for each of its commands, and all
 * count as one client.
 */
const clientOf = ({ manager }: Record<string, unknown>): string => String(manager).replace(/^kubectl-.*/, 'kubectl')
