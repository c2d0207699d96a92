/** What the pods of this provider have in common. */
import { Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import type { RebootSettings } from '../../api/v1alpha1/provider-settings.ts'
import type { ClusterApi, ClusterPod } from '../provider.ts'

export const COMPONENT_LABEL = 'app.kubernetes.io/component'

export const componentLabels = (component: string) => ({
  [Label.managedBy]: OPERATOR_NAME,
  [COMPONENT_LABEL]: component,
})

/** They run on any node, however full or tainted, and need neither the pod network nor the API. */
export const nodePodSpec = ({ imagePullSecret }: RebootSettings) => ({
  hostNetwork: true,
  tolerations: [{ operator: 'Exists' }],
  automountServiceAccountToken: false,
  enableServiceLinks: false,
  terminationGracePeriodSeconds: 1,
  imagePullSecrets: imagePullSecret === undefined ? [] : [{ name: imagePullSecret }],
})

/** Kubernetes expands `$(NAME)` and reduces `$$` in commands and arguments. */
export const verbatim = (text: string): string => text.replaceAll('$', () => '$$')

export const podsOf = ({ pods }: ClusterApi, component: string): readonly ClusterPod[] =>
  pods
    .list()
    .filter(
      ({ metadata: { labels } }) =>
        labels?.[COMPONENT_LABEL] === component && labels[Label.managedBy] === OPERATOR_NAME,
    )

/** Why the container of a pod does not run, in the kubelet's words. */
export function whyNotRunning(pod: ClusterPod | undefined): string {
  if (pod === undefined) return 'it has no pod'
  const { reason = 'its pod is starting', message } =
    pod.status?.containerStatuses?.[0]?.state?.waiting ?? pod.status ?? {}
  return message === undefined ? reason : `${reason}: ${message}`
}
