/**
 * Annotations that script the simulated world; see docs/reference/simulated-nodes.md and docs/reference/embedded-clusters.md.
 * A value that cannot be parsed counts as absent.
 */
import type { KubeObject } from '../../api/resource.ts'

const PREFIX = 'sim.kobe.kunobi.ninja'

export const NODE_ANNOTATIONS = {
  /** `simulated`: this Node is run by the simulated kubelet. */
  kubelet: `${PREFIX}/kubelet`,
  /** `on` (default) or `off`. */
  power: `${PREFIX}/power`,
  /** The duration from power-on until the kubelet runs. Default 2s. */
  bootDelay: `${PREFIX}/boot-delay`,
  /** The duration for which a restarted kubelet renews its Lease, and leaves the Node's status as it was. Default 0s. */
  statusDelay: `${PREFIX}/status-delay`,
  /** The duration from the kubelet's first status until the node is Ready. Default 500ms. */
  readyDelay: `${PREFIX}/ready-delay`,
  /** `true`: the kubelet runs, and the node never becomes Ready. */
  neverReady: `${PREFIX}/never-ready`,
  /** `true`: the node cannot pull images, so its new pods wait in `ImagePullBackOff`. */
  noImage: `${PREFIX}/no-image`,
  /** `true`: the kubelet reports the condition `DiskPressure`. It evicts no pod. */
  diskPressure: `${PREFIX}/disk-pressure`,
  /** Names, separated by commas. Each gets a mirror pod in kube-system. */
  staticPods: `${PREFIX}/static-pods`,
  /** Written by the simulation: `running`, `stopped` or `booting`. */
  machine: `${PREFIX}/machine`,
  /** Written by the simulation: when that state began, in RFC 3339 with milliseconds. */
  machineSince: `${PREFIX}/machine-since`,
} as const

export const POD_ANNOTATIONS = {
  /** The duration until the containers run, and that of each init container. Default 500ms. */
  startDelay: `${PREFIX}/start-delay`,
  /** `true`: its image cannot be pulled, so it waits in `ImagePullBackOff`. */
  noImage: `${PREFIX}/no-image`,
  /** The duration from running to Ready. Default 300ms. */
  readyDelay: `${PREFIX}/ready-delay`,
  /** The duration from deletion until the containers have stopped, at most the grace period. Default 300ms. */
  stopDelay: `${PREFIX}/stop-delay`,
  /** `true`: the containers run and never become ready. */
  neverReady: `${PREFIX}/never-ready`,
  /** `true`: the containers only end when the grace period is over. */
  ignoreTermination: `${PREFIX}/ignore-termination`,
  /** The containers exit with code 0 after this duration. Default 1s, unless the restart policy is Always. */
  runFor: `${PREFIX}/run-for`,
  /** The containers exit with code 1 after this duration. */
  crashAfter: `${PREFIX}/crash-after`,
  /** Another exit code, from 0 to 255. */
  exitCode: `${PREFIX}/exit-code`,
  /** What a program would write on a real cluster, such as `secret/tls,configmap/ca-*`. The pod starts without it. */
  assumePresent: `${PREFIX}/assume-present`,
} as const

export function annotationOf({ metadata }: KubeObject, name: string): string | undefined {
  return metadata.annotations?.[name]
}

export function isSet(object: KubeObject, name: string): boolean {
  return annotationOf(object, name) === 'true'
}

export const HELM_HOOK = 'helm.sh/hook'
