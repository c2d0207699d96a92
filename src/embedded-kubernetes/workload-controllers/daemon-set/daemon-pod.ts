/** Decides on which nodes a DaemonSet runs, and builds its pod for a node. */

import { DAEMON_SETS, type DaemonSet } from '../../../api/builtin/apps.ts'
import type { Node } from '../../../api/builtin/node.ts'
import type { NodeSelectorTerm, Pod } from '../../../api/builtin/pod.ts'
import type { Draft } from '../../../api/resource.ts'
import { daemonRunsOn } from '../../../core/placement/daemons.ts'
import { NAME_FIELD, nodeMatches } from '../../../core/placement/node-affinity.ts'
import { DAEMON_TOLERATIONS, isTolerated, NO_EXECUTE } from '../../../core/placement/taints.ts'
import { ownerReferenceTo, podFromTemplate } from '../objects/pods.ts'
import { REVISION_HASH_LABEL } from '../revisions/plan-revision.ts'

const GENERATION_LABEL = 'pod-template-generation'

interface Fit {
  readonly shouldRun: boolean
  /**
   * Whether an existing pod may stay on the node. It may unless the node does not match the template, or has a
   * NoExecute taint that the pod does not tolerate.
   */
  readonly shouldContinue: boolean
}

export function fitOf({ spec }: DaemonSet, node: Node): Fit {
  const { template } = spec
  if (!nodeMatches(template.spec, node)) return { shouldRun: false, shouldContinue: false }
  const tolerations = [...(template.spec.tolerations ?? []), ...DAEMON_TOLERATIONS]
  const taints = node.spec?.taints ?? []
  const drivenAway = taints.some((taint) => taint.effect === NO_EXECUTE && !isTolerated(taint, tolerations))
  return { shouldRun: daemonRunsOn(template.spec, node), shouldContinue: !drivenAway }
}

/** Returns the node that a DaemonSet's pod was created for, from the pod's node affinity. The scheduler binds the pod to that node. */
export function pinnedNode({ spec }: Pod): string | undefined {
  const required = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution
  const field = required?.nodeSelectorTerms[0]?.matchFields?.find(({ key }) => key === NAME_FIELD)
  return field?.values?.[0]
}

export function renderDaemonPod(daemonSet: DaemonSet, node: string, hash: string): Draft<Pod> {
  const { name, namespace, generation = 1 } = daemonSet.metadata
  const { template } = daemonSet.spec
  const affinity = template.spec.affinity ?? {}
  const former = affinity.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [{}]
  const matchFields = [{ key: NAME_FIELD, operator: 'In', values: [node] }]
  const nodeSelectorTerms: NodeSelectorTerm[] = former.map((term) => ({ ...term, matchFields }))
  const nodeAffinity = {
    ...affinity.nodeAffinity,
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms },
  }
  return podFromTemplate({
    template,
    owner: ownerReferenceTo(DAEMON_SETS, daemonSet),
    namespace,
    generateName: `${name}-`,
    labels: { [REVISION_HASH_LABEL]: hash, [GENERATION_LABEL]: `${generation}` },
    spec: {
      affinity: { ...affinity, nodeAffinity },
      tolerations: [...(template.spec.tolerations ?? []), ...DAEMON_TOLERATIONS],
    },
  })
}
