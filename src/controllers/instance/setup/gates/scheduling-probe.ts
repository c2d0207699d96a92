import { PODS } from '../../../../api/builtin/pod.ts'
import type { KubeClient, ObjectRef } from '../../../../kube/client/client.ts'
import { getIfPresent, ignoreNotFound } from '../../../../kube/get-if-present.ts'
import { DONE, type StepResult, waiting } from '../step-result.ts'
import { because, podTrouble } from '../workload-trouble.ts'
import { DEFAULT_NAMESPACE, type Gate } from './gate.ts'

const IMAGE = 'registry.k8s.io/pause:3.10'

/**
 * Creates a probe pod, passes when it is Running, and then deletes it. A pod left by an earlier operator process is
 * reused, and a pod that has ended is recreated.
 */
export const schedulingProbe: Gate = async ({ client, instance }, { namespace = DEFAULT_NAMESPACE }) => {
  const ref = { name: `kobe-readiness-probe-${instance}`, namespace }
  const pod = await getIfPresent(client, PODS, ref)
  if (pod === undefined) return start(client, ref)
  const phase = pod.status?.phase ?? 'Pending'
  if (pod.metadata.deletionTimestamp !== undefined) return waiting(`${label(ref)} of an earlier try is going away`)
  if (phase === 'Pending') return waiting(because(`${label(ref)} is Pending`, podTrouble(pod)))
  await ignoreNotFound(client.delete(PODS, ref, { gracePeriodSeconds: 0 }))
  return phase === 'Running' ? DONE : waiting(`${label(ref)} ended as ${phase}; it is made again`)
}

const label = ({ name, namespace }: ObjectRef): string => `probe pod ${namespace}/${name}`

async function start(client: KubeClient, ref: ObjectRef): Promise<StepResult> {
  await client.create(PODS, { metadata: { ...ref }, spec: PROBE_SPEC })
  return waiting(`${label(ref)} was made and is to be Running`)
}

/** The spec of the probe pod. It meets the `restricted` Pod Security Standard, which a member may enforce. */
const PROBE_SPEC = {
  // With any other policy, a simulated pod would succeed after a second, and the checks might never see it Running.
  restartPolicy: 'Always',
  terminationGracePeriodSeconds: 0,
  automountServiceAccountToken: false,
  // `runAsUser` is not set, because OpenShift refuses it when it hosts a vkobe member. The image has its own non-root user.
  securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
  containers: [
    {
      name: 'pause',
      image: IMAGE,
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    },
  ],
}
