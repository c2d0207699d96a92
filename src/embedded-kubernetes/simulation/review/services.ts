/** Finds the pods and ports that a Service sends traffic to. */

import { SERVICES, type Service, type ServicePort } from '../../../api/builtin/core.ts'
import { type ContainerPort, isFinished } from '../../../api/builtin/pod.ts'
import { controllerOf, isDeleting } from '../../../api/resource.ts'
import { labelsMatch } from '../../../base/label-selector.ts'
import { isSet, POD_ANNOTATIONS } from '../annotations.ts'
import { containersOf } from '../checks/obstacle.ts'
import { getStored, listStored, POD_OWNERS, type PodOwner, podOfOwner, type Reader } from './objects.ts'

/** Matches the labels that the StatefulSet and Job controllers add to pods, which a pod template therefore lacks. */
const ADDED_LABEL =
  /^(statefulset\.kubernetes\.io\/pod-name|apps\.kubernetes\.io\/pod-index|(batch\.kubernetes\.io\/)?job-name)$/

/**
 * Returns the pods and workloads in a namespace that are not being deleted. ReplicaSets that have a controller are left
 * out, because a Deployment keeps those of earlier revisions, which create no pods.
 */
export const podOwnersIn = (objects: Reader, namespace: string | undefined): PodOwner[] =>
  POD_OWNERS.flatMap((type) => listStored(objects, type, namespace)).filter(
    (owner) => !isDeleting(owner) && (owner.kind !== 'ReplicaSet' || controllerOf(owner) === undefined),
  )

/** Returns the pods that the Service selects, and the workloads whose pods it would select. */
export function selectedOwners(objects: Reader, { metadata, spec }: Service): PodOwner[] {
  const selector = Object.entries(spec?.selector ?? {})
  if (selector.length === 0) return []
  const wanted = Object.fromEntries(selector.filter(([key]) => !ADDED_LABEL.test(key)))
  return podOwnersIn(objects, metadata.namespace).filter((owner) =>
    labelsMatch(wanted, podOfOwner(owner).metadata.labels),
  )
}

export const declaredPorts = (owner: PodOwner): ContainerPort[] =>
  containersOf(podOfOwner(owner)).flatMap(({ ports = [] }) => ports)

export const declaresTarget = (owner: PodOwner, { targetPort, protocol = 'TCP' }: ServicePort): boolean =>
  declaredPorts(owner).some(
    (port) => [port.name, port.containerPort].includes(targetPort) && (port.protocol ?? 'TCP') === protocol,
  )

export interface ServiceAddress {
  readonly namespace: string
  readonly name: string
  readonly port: number
}

/**
 * Reports whether a call to the Service's port would reach a pod that is Ready or starting. The pod has to declare the
 * `targetPort` only if that is a name, because a program may listen on a port number that it does not declare.
 */
export function leadsToPod(objects: Reader, { namespace, name, port }: ServiceAddress): boolean {
  const service = getStored(objects, SERVICES, namespace, name)
  const target = service?.spec?.ports?.find((one) => one.port === port && one.protocol === 'TCP')
  if (service === undefined || target === undefined) return false
  return selectedOwners(objects, service).some(
    (owner) => willServe(owner) && (typeof target.targetPort !== 'string' || declaresTarget(owner, target)),
  )
}

function willServe(owner: PodOwner): boolean {
  const pod = podOfOwner(owner)
  if (owner.spec?.replicas === 0 || owner.kind === 'Job' || owner.kind === 'CronJob' || isFinished(pod)) return false
  return !isSet(pod, POD_ANNOTATIONS.neverReady) && !isSet(pod, POD_ANNOTATIONS.noImage)
}
