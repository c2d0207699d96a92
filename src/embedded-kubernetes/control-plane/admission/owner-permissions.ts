/**
 * The admission plugin OwnerReferencesPermissionEnforcement. An owner reference can get an object deleted, so changing
 * the owners of an existing object requires permission to delete it. `blockOwnerDeletion` can delay the owner's
 * deletion, so setting it requires permission to update the owner's finalizers.
 */
import { MASTERS_GROUP } from '../auth/user.ts'
import { forbidden } from '../errors.ts'
import type { ResourceDefinition, StoredMeta } from '../registry/resource-definition.ts'
import { equalJson } from '../schema/json.ts'
import type { AdmissionHost, AdmissionRequest, Plugin } from './plugin.ts'

type Owner = NonNullable<StoredMeta['ownerReferences']>[number]

export function ownerPermissions(host: AdmissionHost): Plugin {
  return {
    async validate(request) {
      const { operation, user, object, oldObject, definition, name } = request
      const [after = [], before = []] = [object, oldObject].map((one) => one?.metadata?.ownerReferences)
      if (operation === 'DELETE' || user.groups.includes(MASTERS_GROUP) || equalJson(after, before)) return
      await host.rbac.load()
      const refusal = refusalOf(host, request, newlyBlocking(after, before))
      if (refusal !== undefined) throw forbidden(definition, name, refusal)
    },
  }
}

function newlyBlocking(after: readonly Owner[], before: readonly Owner[]): Owner[] {
  const blocking = new Set(before.filter((owner) => owner.blockOwnerDeletion).map(({ uid }) => uid))
  return after.filter((owner) => owner.blockOwnerDeletion && !blocking.has(owner.uid))
}

type Kind = Pick<ResourceDefinition, 'group' | 'version' | 'plural' | 'namespaced'>

const ANY_KIND: Kind = { group: '*', version: '*', plural: '*', namespaced: false }

function refusalOf(
  { core, rbac }: AdmissionHost,
  request: AdmissionRequest,
  blocking: readonly Owner[],
): string | undefined {
  const { operation, user, namespace } = request
  const may = (verb: string, { group, version, plural, namespaced }: Kind, name: string, subresource: string) => {
    const resource = {
      group,
      version,
      plural,
      name,
      ...(subresource && { subresource }),
      ...(namespaced && { namespace }),
    }
    return rbac.authorize({ user, verb, resource }).allowed
  }
  if (operation === 'UPDATE' && !may('delete', request.definition, request.name, request.subresource))
    return "cannot set an ownerRef on a resource you can't delete: , <nil>"
  if (may('update', ANY_KIND, '*', 'finalizers')) return undefined
  for (const { apiVersion, kind, name } of blocking) {
    const owner = core.registry.findKind({ apiVersion, kind })
    if (owner === undefined)
      return `cannot set blockOwnerDeletion in this case because cannot find RESTMapping for APIVersion ${apiVersion} Kind ${kind}: no matches for kind "${kind}" in version "${apiVersion}"`
    if (!may('update', owner, name, 'finalizers'))
      return "cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on: , <nil>"
  }
  return undefined
}
