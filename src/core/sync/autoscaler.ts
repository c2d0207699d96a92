/**
 * Annotates a host pod so that the host's cluster autoscaler treats it as it would treat the guest's pod. The
 * autoscaler sees only a ConfigMap as the host pod's controller, and by default never removes the node of such a pod.
 */
import type { Pod } from '../../api/builtin/pod.ts'

const PREFIX = 'cluster-autoscaler.kubernetes.io'
const SAFE_TO_EVICT = `${PREFIX}/safe-to-evict`
/** Tells the autoscaler that the pod need not fit on another node. A DaemonSet's pod is tied to its node, so it never would. */
const DAEMON_SET_POD = `${PREFIX}/daemonset-pod`

/** The annotation patch that removes both autoscaler annotations from a pod. */
export const NO_AUTOSCALER_ANNOTATIONS = { [SAFE_TO_EVICT]: null, [DAEMON_SET_POD]: null }

export function autoscalerAnnotations(guest: Pod): Record<string, string> {
  const { ownerReferences = [], annotations = {} } = guest.metadata
  const controller = ownerReferences.find((owner) => owner.controller)
  const own = ['true', 'false'].find((value) => value === annotations[SAFE_TO_EVICT])
  const safe = own ?? (controller !== undefined && !hasLocalData(guest) ? 'true' : undefined)
  return {
    ...(safe !== undefined && { [SAFE_TO_EVICT]: safe }),
    ...(controller?.kind === 'DaemonSet' && { [DAEMON_SET_POD]: 'true' }),
  }
}

/**
 * Reports whether the pod has an emptyDir on disk that is not declared dispensable. The autoscaler does not evict such
 * a pod, unless it is annotated as safe to evict.
 */
function hasLocalData({ metadata, spec: { volumes = [] } }: Pod): boolean {
  const dispensable = metadata.annotations?.[`${SAFE_TO_EVICT}-local-volumes`]?.split(',') ?? []
  return volumes.some(({ name, emptyDir }) => emptyDir && emptyDir.medium !== 'Memory' && !dispensable.includes(name))
}
