/**
 * Checks which parts of a member still exist: those of the backend, and the objects that the operator created for it.
 * No read uses a cache.
 */
import { JOBS } from '../../api/builtin/batch.ts'
import { SECRETS } from '../../api/builtin/core.ts'
import { PODS } from '../../api/builtin/pod.ts'
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import type { ClusterInstance, ManifestEntry } from '../../api/v1alpha1/cluster-instance.ts'
import { connectTokenSecretName, kubeconfigSecretName, Label } from '../../api/v1alpha1/labels.ts'
import type { LeaseBinding } from '../../api/v1alpha1/lease-binding.ts'
import type { MemberTarget } from '../../backends/backend.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { type Inspection, isRecorded, lookupFailed, type SubjectState } from '../../core/cleanup/inspection.ts'
import { entryOf, objectState } from '../../core/cleanup/object-state.ts'
import type { KubeClient, ObjectRef } from '../../kube/client/client.ts'
import { deleteExact } from '../../kube/delete-exact.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { ControllerDeps } from '../deps.ts'
import { memberOf } from './member-target.ts'
import { fitLabel } from './setup/bootstraps/run-job.ts'

/** Returns the state of each part of a member. A failed lookup does not throw, but gives its part the state `unknown`. */
export async function inspectMember(
  deps: ControllerDeps,
  instance: ClusterInstance,
  binding: LeaseBinding,
): Promise<Inspection> {
  const { client } = deps
  const { target, backend } = memberOf(deps, instance) ?? {}
  if (target === undefined || backend?.inspect === undefined)
    return [lookupFailed('backend', `this operator cannot inspect ${instance.metadata.name}`)]
  const { namespace, name, uid } = target
  const manifest = instance.status?.creationManifest ?? []
  const search = async (subject: string, find: () => Promise<KubeObject[]>): Promise<Inspection> => {
    const known = await Promise.all(
      manifest.filter((entry) => entry.subject === subject).map((entry) => lookUp(client, subject, entry)),
    )
    try {
      const unrecorded = (await find()).filter(({ metadata }) => !isRecorded(manifest, metadata.uid))
      return [...known, ...unrecorded.map((object) => objectState(subject, { ...entryOf(object), subject }, object))]
    } catch (error) {
      return [...known, lookupFailed(subject, error)]
    }
  }
  const secret = async (name: string, owner: string) =>
    ownedBy([owner], [await getIfPresent(client, SECRETS, { namespace, name })])
  const parts = await Promise.all([
    backend.inspect(target).catch((error: unknown) => [lookupFailed('backend', error)]),
    search('kubeconfigSecret', () => secret(kubeconfigSecretName(name), uid)),
    search('connectTokenSecret', () => secret(connectTokenSecretName(binding.lease.name), binding.lease.uid)),
    backend.capabilities(target.backend).runsBootstrapJobs
      ? search('bootstrapJobs', () => bootstrapObjects(client, target, manifest))
      : [],
  ])
  return parts.flat()
}

async function bootstrapObjects(
  client: KubeClient,
  { namespace, name, uid }: MemberTarget,
  manifest: readonly ManifestEntry[],
): Promise<KubeObject[]> {
  const options = { namespace, labelSelector: `${Label.instance}=${fitLabel(name)}` }
  const jobs = ownedBy([uid], (await client.list(JOBS, options)).items)
  const owners = [...jobs.map(entryOf), ...manifest].map((entry) => entry.uid)
  return [...jobs, ...ownedBy(owners, (await client.list(PODS, options)).items)]
}

const ownedBy = (owners: readonly string[], objects: readonly (KubeObject | undefined)[]): KubeObject[] =>
  objects
    .filter((object) => object !== undefined)
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => owners.includes(uid)))

function locate({ kind, namespace, name }: ManifestEntry): [ResourceType, ObjectRef] {
  const type = [SECRETS, JOBS, PODS].find((known) => known.kind === kind)
  if (type === undefined) throw new TypeError(`the operator creates no ${kind} for a member`)
  return [type, omitUndefined({ namespace, name })]
}

async function lookUp(client: KubeClient, subject: string, entry: ManifestEntry): Promise<SubjectState> {
  try {
    return objectState(subject, entry, await getIfPresent(client, ...locate(entry)))
  } catch (error) {
    return lookupFailed(subject, error, entry)
  }
}

/**
 * Deletes the Secrets, Jobs and pods that the operator created for a member. The garbage collector would delete them
 * only after the instance, which is too late for the receipt that proves they are gone.
 */
export async function deleteOperatorObjects(client: KubeClient, inspection: Inspection): Promise<void> {
  for (const { entry, state } of inspection) {
    if (entry?.subject !== undefined && state === 'present') await deleteExact(client, ...locate(entry), entry.uid)
  }
}
