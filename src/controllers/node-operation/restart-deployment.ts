/** Restarts a Deployment as `kubectl rollout restart` does, and finds out beforehand whether the cluster allows that. */

import type { Deployment } from '../../api/builtin/apps.ts'
import { DEPLOYMENTS } from '../../api/builtin/apps.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { memoize } from '../../base/memoize.ts'
import type { DeploymentWorkload } from '../../core/nodes/availability/start-first.ts'
import type { NodeAction } from '../../core/nodes/state/action.ts'
import { truncate } from '../../core/nodes/state/step-view.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { ignoreLostRace, isKubeError } from '../../kube/errors.ts'

type Restart = Extract<NodeAction, { kind: 'RestartDeployment' }>

const annotating = (metadata: object, restartedAt: string) =>
  ({
    type: 'merge',
    body: { metadata, spec: { template: { metadata: { annotations: { [Annotation.restartedAt]: restartedAt } } } } },
  }) as const

export async function restartDeployment(client: KubeClient, { deployment, restartedAt }: Restart): Promise<void> {
  const { uid, resourceVersion, ...ref } = deployment
  await ignoreLostRace(() => client.patch(DEPLOYMENTS, ref, annotating({ uid, resourceVersion }, restartedAt)))
}

/** The result of a dry run is reused for this long, unless the Deployment changes. */
const MAX_AGE_MS = 15_000

/** The maximum number of dry runs at a time. */
const MAX_TRIALS = 50

const lastDryRunOf = memoize((_cached: Deployment): { at?: number; refusal?: string | undefined } => ({}))

/** Returns, by UID, why the cluster would refuse to restart these Deployments. */
export async function tryRestarts(
  client: KubeClient,
  workloads: readonly DeploymentWorkload[],
  now: number,
): Promise<Map<string, string>> {
  const age = ({ object }: DeploymentWorkload): number => now - (lastDryRunOf(object).at ?? 0)
  const due = workloads.filter((one) => age(one) >= MAX_AGE_MS)
  while (due.length > 0)
    await Promise.all(
      due.splice(0, MAX_TRIALS).map(async ({ object }) => {
        Object.assign(lastDryRunOf(object), { at: now, refusal: await tryRestart(client, object, now) })
      }),
    )
  return new Map(
    workloads.flatMap(({ uid, object }) => {
      const { refusal } = lastDryRunOf(object)
      return refusal === undefined ? [] : [[uid, refusal]]
    }),
  )
}

async function tryRestart(client: KubeClient, deployment: Deployment, now: number): Promise<string | undefined> {
  const restartedAt = new Date(now).toISOString()
  try {
    const { spec } = await client.patch(DEPLOYMENTS, refOf(deployment), annotating({}, restartedAt), { dryRun: true })
    const isKept = spec.template.metadata?.annotations?.[Annotation.restartedAt] === restartedAt
    return isKept ? undefined : 'an admission webhook removes the annotation that restarts it'
  } catch (error) {
    if (!isKubeError(error)) throw error
    // A temporary error is not a refusal, which would make Kobe evict the pod instead. If the error persists, the real
    // restart retries and reports it.
    if (!['Forbidden', 'Invalid', 'BadRequest'].includes(error.code)) return undefined
    return truncate(`the cluster refuses its restart, which needs the ClusterRole kobe-start-first: ${error.message}`)
  }
}
