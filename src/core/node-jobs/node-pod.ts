/** What the pods that Kobe runs on nodes have in common. */
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { causesOf } from '../../api/pod-causes.ts'
import type { KubeObject } from '../../api/resource.ts'
import { Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { GROUP } from '../../api/v1alpha1/resources.ts'
import { sha256Hex } from '../../base/sha256.ts'

export const COMPONENT_LABEL = 'app.kubernetes.io/component'
/** The node that a Job is for. */
export const NODE_ANNOTATION = `${GROUP}/node`
export const KEPT_SECONDS = 86_400

/** The same for the same `identity`, so two operators cannot make two Jobs. It becomes a label of the pod, and so has at most 63 characters. */
export const jobName = (purpose: string, subject: string, identity: string): string =>
  `kobe-${purpose}-${subject.slice(0, 30).replaceAll('.', '-')}-${sha256Hex(identity).slice(0, 10)}`

export const componentLabels = (component: string) => ({
  [Label.managedBy]: OPERATOR_NAME,
  [COMPONENT_LABEL]: component,
})

/** They run on any node, however full or tainted, and need neither the pod network nor the API. */
export const nodePodSpec = ({ imagePullSecret }: { readonly imagePullSecret?: string | undefined }) => ({
  hostNetwork: true,
  tolerations: [{ operator: 'Exists' }],
  automountServiceAccountToken: false,
  enableServiceLinks: false,
  terminationGracePeriodSeconds: 1,
  imagePullSecrets: imagePullSecret === undefined ? [] : [{ name: imagePullSecret }],
})

/** Kubernetes expands `$(NAME)` and reduces `$$` in commands and arguments. */
export const verbatim = (text: string): string => text.replaceAll('$', () => '$$')

export const podsOf = (
  { pods }: { readonly pods: { list(): readonly TrimmedPod[] } },
  component: string,
): readonly TrimmedPod[] =>
  pods
    .list()
    .filter(
      ({ metadata: { labels } }) =>
        labels?.[COMPONENT_LABEL] === component && labels[Label.managedBy] === OPERATOR_NAME,
    )

export const podOfJob = (job: KubeObject, pods: readonly TrimmedPod[]): TrimmedPod | undefined =>
  pods.find(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === job.metadata.uid))

/** Why the container of a pod does not run, in the kubelet's words. */
export function whyNotRunning(pod: TrimmedPod | undefined): string {
  if (pod === undefined) return 'it has no pod'
  const { reason = 'its pod is starting', message } = causesOf(pod)[0] ?? {}
  return message === undefined ? reason : `${reason}: ${message}`
}
