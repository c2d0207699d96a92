/** Defines the annotations that control how simulated nodes and pods behave. A value that cannot be parsed counts as absent. The field comments are printed in docs/reference/simulated-nodes.md and docs/guides/embedded-clusters.md. */
import type { KubeObject } from '../../api/resource.ts'

const PREFIX = 'sim.kobe.kunobi.ninja'

export const NODE_ANNOTATIONS = {
  /** If set to `simulated`, the simulated kubelet runs this Node. */
  kubelet: `${PREFIX}/kubelet`,
  /** Whether the node's machine is powered `on` (the default) or `off`. */
  power: `${PREFIX}/power`,
  /** The time from power-on until the kubelet runs. The default is 2s. */
  bootDelay: `${PREFIX}/boot-delay`,
  /** The time for which a restarted kubelet renews its Lease but does not yet update the Node's status. The default is 0s. */
  statusDelay: `${PREFIX}/status-delay`,
  /** The time from the kubelet's first status update until the node is Ready. The default is 500ms. */
  readyDelay: `${PREFIX}/ready-delay`,
  /** If `true`, the kubelet runs but the node never becomes Ready. */
  neverReady: `${PREFIX}/never-ready`,
  /** If `true`, the node cannot pull images, so its new pods wait in `ImagePullBackOff`. */
  noImage: `${PREFIX}/no-image`,
  /** If `true`, the kubelet reports the condition `DiskPressure`. It does not evict any pod. */
  diskPressure: `${PREFIX}/disk-pressure`,
  /** The names of the node's static pods, separated by commas. Each gets a mirror pod in kube-system. */
  staticPods: `${PREFIX}/static-pods`,
  /** The state of the node's machine: `running`, `stopped` or `booting`. The simulation writes this annotation. */
  machine: `${PREFIX}/machine`,
  /** The time at which the machine entered its current state, in RFC 3339 with milliseconds. The simulation writes this annotation. */
  machineSince: `${PREFIX}/machine-since`,
} as const

export const POD_ANNOTATIONS = {
  /** The time until the pod's containers run. Each init container takes this long too. The default is 500ms. */
  startDelay: `${PREFIX}/start-delay`,
  /** If `true`, the pod's image cannot be pulled, so the pod waits in `ImagePullBackOff`. */
  noImage: `${PREFIX}/no-image`,
  /** The time from the start of the containers until the pod is Ready. The default is 300ms. */
  readyDelay: `${PREFIX}/ready-delay`,
  /** The time from the pod's deletion until its containers have stopped, limited by the grace period. The default is 300ms. */
  stopDelay: `${PREFIX}/stop-delay`,
  /** If `true`, the containers run but never become ready. */
  neverReady: `${PREFIX}/never-ready`,
  /** If `true`, the containers of a deleted pod keep running until the grace period is over. */
  ignoreTermination: `${PREFIX}/ignore-termination`,
  /** The time after which the containers exit with code 0. The default is 1s, but with the restart policy Always they keep running by default. */
  runFor: `${PREFIX}/run-for`,
  /** The time after which the containers exit with code 1. */
  crashAfter: `${PREFIX}/crash-after`,
  /** The exit code, from 0 to 255, that replaces the 0 of `run-for` or the 1 of `crash-after`. */
  exitCode: `${PREFIX}/exit-code`,
  /** The objects that a program would create on a real cluster, such as `secret/tls,configmap/ca-*`. The pod starts even if they are missing. */
  assumePresent: `${PREFIX}/assume-present`,
} as const

/** The start of the annotations of a Namespace in which the simulation records who may have created Secrets or ConfigMaps there. */
export const WRITER_ANNOTATION_PREFIX = `${PREFIX}/writer-`

export function annotationOf({ metadata }: KubeObject, name: string): string | undefined {
  return metadata.annotations?.[name]
}

export function isSet(object: KubeObject, name: string): boolean {
  return annotationOf(object, name) === 'true'
}

export const HELM_HOOK = 'helm.sh/hook'
