/** Defines the names, labels and pod settings that are shared by all pods that Kobe runs on nodes. */
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { causesOf } from '../../api/pod-causes.ts'
import type { KubeObject } from '../../api/resource.ts'
import { Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { GROUP } from '../../api/v1alpha1/resources.ts'
import { sha256Hex } from '../../base/sha256.ts'

export const COMPONENT_LABEL = 'app.kubernetes.io/component'
/** The annotation that names the node that a Job is for. */
export const NODE_ANNOTATION = `${GROUP}/node`
export const KEPT_SECONDS = 86_400

/**
 * Returns the name of a Job. The same `identity` always gives the same name, so two operators cannot create the same
 * Job twice. The name has at most 63 characters, because it becomes a label value on the pod.
 */
export const jobName = (purpose: string, subject: string, identity: string): string =>
  `kobe-${purpose}-${subject.slice(0, 30).replaceAll('.', '-')}-${sha256Hex(identity).slice(0, 10)}`

export const componentLabels = (component: string) => ({
  [Label.managedBy]: OPERATOR_NAME,
  [COMPONENT_LABEL]: component,
})

/**
 * Returns the pod settings that let Kobe's pods run on any node, whatever its taints, without the pod network or a
 * ServiceAccount token.
 */
export const nodePodSpec = ({ imagePullSecret }: { readonly imagePullSecret?: string | undefined }) => ({
  hostNetwork: true,
  tolerations: [{ operator: 'Exists' }],
  automountServiceAccountToken: false,
  enableServiceLinks: false,
  terminationGracePeriodSeconds: 1,
  imagePullSecrets: imagePullSecret === undefined ? [] : [{ name: imagePullSecret }],
})

/** Escapes `$` in a container's command or argument, where Kubernetes would expand `$(NAME)` and reduce `$$` to `$`. */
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

/** Returns a phrase that says why the pod's container is not running, from the pod's status if that gives a reason. */
export function whyNotRunning(pod: TrimmedPod | undefined): string {
  if (pod === undefined) return 'it has no pod'
  const { reason = 'its pod is starting', message } = causesOf(pod)[0] ?? {}
  return message === undefined ? reason : `${reason}: ${message}`
}
