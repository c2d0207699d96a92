/** Runs the addons, readiness gates and bootstraps of one member, and checks its workloads. */

import { Annotation } from '../../api/v1alpha1/labels.ts'
import type { GateEvidence, WorkloadsEvidence } from '../../core/instance/observed.ts'
import { requiredGates } from '../../core/instance/required-gates.ts'
import { installsOf } from '../../core/instance/snapshot.ts'
import { resolvePoolOptions } from '../../core/pool/resolve-options.ts'
import type { ServedMember } from './member-target.ts'
import type { InstancePass } from './observe.ts'

export async function checkGates(pass: InstancePass, { target, backend }: ServedMember): Promise<GateEvidence> {
  const { deps, observed, setup } = pass
  const kubeconfig = await backend.kubeconfig(target)
  const outdated = whyOutdated(pass)
  if (outdated !== undefined) return { passed: false, message: outdated, at: deps.clock.now() }
  const { instance, pool, template } = observed
  const { addons, bootstraps } = installsOf(observed)
  return setup.check({
    uid: target.uid,
    name: target.name,
    namespace: target.namespace,
    kubeconfig,
    addons,
    template: `${instance.spec.poolRef?.uid ?? target.uid}/${instance.status?.specHash}`,
    timeoutMs: pool.state === 'found' ? resolvePoolOptions(pool.pool.spec, 1).creatingTimeoutMs : undefined,
    readinessGates: requiredGates(observed),
    bootstraps: bootstraps.map(({ name, params, everyMember }) => ({
      name,
      params,
      everyMember,
      config: template
        ? template.bootstrapConfigs.find(({ metadata }) => metadata.name === name)
        : deps.caches.bootstraps.get(target.namespace, name),
    })),
    isSelfContained: pool.state === 'found' && pool.pool.metadata.annotations?.[Annotation.selfContained] === 'true',
    capabilities: backend.capabilities(target.backend),
    lossOf: instance.status?.golden && backend.snapshots?.lossOf,
    onWarning: (message) => pass.warnings(observed, message),
  })
}

/**
 * Returns why a member cannot be set up from its pool's current template, or undefined if it can. A member is set up
 * only from the template that matches its spec hash. Otherwise it would have the wrong objects when the pool returns to
 * that template, and so would every member restored from its snapshot.
 */
function whyOutdated({ deps, observed: { instance, pool, template } }: InstancePass): string | undefined {
  if (pool.state !== 'found' || template !== undefined) return undefined
  const current = deps.specInputs.hashOf(pool.pool, deps)
  if (current.state !== 'known') return current.message
  return current.hash === instance.status?.specHash ? undefined : "its pool's template has changed"
}

export async function checkWorkloads(
  { deps, setup }: InstancePass,
  { target, backend }: ServedMember,
): Promise<WorkloadsEvidence> {
  // A backend without the DeploymentReady gate runs only an API server. No pod can start there, so there is nothing to wait for.
  if (!backend.capabilities(target.backend).gates.has('DeploymentReady'))
    return { result: { notStarted: [] }, at: deps.clock.now() }
  const result = await setup.workloads(target.uid, () => backend.kubeconfig(target))
  return { result, at: deps.clock.now() }
}
