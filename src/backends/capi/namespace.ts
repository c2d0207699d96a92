/**
 * Creates and deletes the namespace of a member with `namespacePerMember`. The operator creates a RoleBinding in that
 * namespace, which gives it the rights to manage the member's objects.
 * IMPORTANT: the namespace is deleted last, and never while it contains a Cluster. Deleting it earlier would remove the
 * machines and their network at the same time.
 */
import { NAMESPACES } from '../../api/builtin/core.ts'
import { ROLE_BINDINGS } from '../../api/builtin/rbac.ts'
import { isDeleting } from '../../api/resource.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { deleteExact } from '../../kube/delete-exact.ts'
import { createIfMissing, getIfPresent } from '../../kube/get-if-present.ts'
import type { MemberProblem } from '../backend.ts'
import { failed } from '../parts/pods/causes.ts'
import { describeNamespace } from '../parts/pods/teardown.ts'
import { LEFT_ALONE } from './causes.ts'
import { type CapiMember, findNamespace, hasRun, isOwn, type OnHost } from './member.ts'
import { nameTaken } from './provision.ts'
import { renderBinding, renderNamespace } from './render.ts'

/**
 * Creates the namespace of a member that has not run yet, and the RoleBinding if it is missing. Returns undefined once
 * both exist, and otherwise the member's state.
 */
export async function prepareNamespace(member: CapiMember): Promise<MemberProblem | undefined> {
  const { client, target } = member
  const wanted = renderNamespace(target)
  const { name } = wanted.metadata
  if (!hasRun(target) && (await findNamespace(member)) === undefined) await createIfMissing(client, NAMESPACES, wanted)
  const namespace = await findNamespace(member)
  if (namespace === undefined || isDeleting(namespace))
    return failed(Reason.DataLost, `namespace ${name} was deleted from the host, and the Cluster with it`)
  if (isOwn(member, namespace))
    return (await bind(member))
      ? { state: 'Provisioning', message: `waiting for rights in namespace ${name}` }
      : undefined
  if (!hasRun(target)) return nameTaken(namespace)
  return failed(
    Reason.DataLost,
    `namespace ${name} no longer has this member's label ${Label.instanceUid}. ${LEFT_ALONE}`,
  )
}

/**
 * Creates the operator's RoleBinding if it is missing, and returns true if it did. The host's authorizer learns of a
 * new binding only a moment later.
 */
async function bind({ client, target }: OnHost): Promise<boolean> {
  const binding = renderBinding(target)
  if ((await getIfPresent(client, ROLE_BINDINGS, binding.metadata)) !== undefined) return false
  await createIfMissing(client, ROLE_BINDINGS, binding)
  return true
}

/**
 * Deletes the member's namespace once `empty` has removed the Cluster API objects in it. Both this function and `empty`
 * return descriptions of what remains.
 */
export async function removeNamespace(
  member: OnHost,
  empty: () => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const namespace = await findNamespace(member)
  if (namespace === undefined || !isOwn(member, namespace)) return []
  const remaining = [describeNamespace(namespace)]
  if (isDeleting(namespace) || (await bind(member))) return remaining
  const content = await empty()
  if (content.length > 0) return content
  await deleteExact(member.client, NAMESPACES, refOf(namespace), namespace.metadata.uid)
  return remaining
}
