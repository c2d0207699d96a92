/** Finds the folders of a node in which a pod may keep data without a PersistentVolume. */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { belongsToNode } from '../drain/pod.ts'

/** The folders of the operating system and of the node's own programs. A pod that mounts one keeps no data of its own there. */
const SYSTEM_FOLDER =
  /^\/*$|^\/(bin|boot|dev|etc|lib|lib64|proc|run|sbin|sys|tmp|usr|opt\/cni|var\/(log|run|tmp|lib\/(cni|containerd|docker|kubelet)))(\/|$)/

const WITHOUT_DATA: ReadonlySet<string | undefined> = new Set(['Socket', 'CharDevice'])

/** Returns the paths of the `hostPath` volumes that a pod can write to, unless the pod belongs to its node anyway. */
export function hostFoldersOf(pod: TrimmedPod): string[] {
  const { volumes = [], containers = [], initContainers = [] } = pod.spec ?? {}
  return volumes.flatMap(({ name, hostPath }) => {
    if (hostPath === undefined || WITHOUT_DATA.has(hostPath.type) || SYSTEM_FOLDER.test(hostPath.path)) return []
    const mounts = [...containers, ...initContainers].flatMap(({ volumeMounts = [] }) => volumeMounts)
    return mounts.some((mount) => mount.name === name && !mount.readOnly) && !belongsToNode(pod) ? hostPath.path : []
  })
}
