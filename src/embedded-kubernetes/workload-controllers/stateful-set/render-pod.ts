/** Builds the pods and claims of a StatefulSet, with the stable names and host names that follow from each ordinal. */

import { STATEFUL_SETS, type StatefulSet } from '../../../api/builtin/apps.ts'
import type { Pod, PodTemplate } from '../../../api/builtin/pod.ts'
import type { PersistentVolumeClaim } from '../../../api/builtin/storage.ts'
import type { Draft } from '../../../api/resource.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { ownerReferenceTo, podFromTemplate } from '../objects/pods.ts'
import { REVISION_HASH_LABEL } from '../revisions/plan-revision.ts'

const POD_NAME_LABEL = 'statefulset.kubernetes.io/pod-name'
const INDEX_LABEL = 'apps.kubernetes.io/pod-index'

/** Returns the ordinal at the end of the pod's name, or -1 if the name does not end in a dash and a number. */
export function ordinalOf({ metadata }: Pod): number {
  const digits = /-(\d+)$/.exec(metadata.name)?.[1]
  return digits === undefined ? -1 : Number(digits)
}

export interface PodInput {
  readonly statefulSet: StatefulSet
  readonly ordinal: number
  /** Name of the ControllerRevision that the template comes from. */
  readonly revision: string
  readonly template: PodTemplate
}

export function renderPod({ statefulSet, ordinal, revision, template }: PodInput): Draft<Pod> {
  const { namespace } = statefulSet.metadata
  const name = `${statefulSet.metadata.name}-${ordinal}`
  const claimed = renderClaims(statefulSet, ordinal).map(({ metadata }, at) => ({
    name: statefulSet.spec.volumeClaimTemplates?.[at]?.metadata?.name ?? '',
    persistentVolumeClaim: { claimName: metadata.name ?? '' },
  }))
  const others = (template.spec.volumes ?? []).filter((volume) => !claimed.some((one) => one.name === volume.name))
  const volumes = [...claimed, ...others]
  const { serviceName } = statefulSet.spec
  return podFromTemplate({
    template,
    owner: ownerReferenceTo(STATEFUL_SETS, statefulSet),
    namespace,
    name,
    labels: { [POD_NAME_LABEL]: name, [INDEX_LABEL]: `${ordinal}`, [REVISION_HASH_LABEL]: revision },
    spec: omitUndefined({
      hostname: name,
      subdomain: serviceName ? serviceName : undefined,
      volumes: volumes.length === 0 ? undefined : volumes,
    }),
  })
}

/**
 * Builds the claims for the pod with this ordinal, in the order of `volumeClaimTemplates`. They start without an owner,
 * so by default they outlive the pod.
 */
export function renderClaims(statefulSet: StatefulSet, ordinal: number): Draft<PersistentVolumeClaim>[] {
  const { name, namespace } = statefulSet.metadata
  return (statefulSet.spec.volumeClaimTemplates ?? []).map(({ metadata, spec = {} }) => ({
    metadata: omitUndefined({
      name: `${metadata?.name}-${name}-${ordinal}`,
      namespace,
      labels: { ...metadata?.labels, ...statefulSet.spec.selector.matchLabels },
      annotations: metadata?.annotations,
      finalizers: metadata?.finalizers?.slice(),
    }),
    spec,
  }))
}
