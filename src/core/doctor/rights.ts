/** Lists the RBAC permissions that an installation needs, and builds the findings for those that it lacks. */
import type { VkobeSettings } from '../../api/v1alpha1/backend-vkobe.ts'
import { clusterPlaceOf } from '../../api/v1alpha1/cluster-api-settings.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { plural } from '../../base/plural.ts'
import { someOf } from '../../base/some-of.ts'
import { error, orOk, type Verdict } from './finding.ts'
import { GRANTS } from './generated/grants.ts'

export interface Grant {
  readonly role: string
  readonly namespaced: boolean
  /** The namespace in which the rule is needed, if that is the same in every installation. */
  readonly namespace?: string
  readonly verbs: readonly string[]
  readonly apiGroups?: readonly string[]
  readonly resources?: readonly string[]
  readonly resourceNames?: readonly string[]
  readonly nonResourceURLs?: readonly string[]
  /** The purpose of the rule. It is set only for rules that an installation may leave out. */
  readonly optional?: string
}

/** A set of permissions that is needed. Each set except `stateless` corresponds to one file in deploy/rbac. */
export interface Need {
  readonly set: keyof typeof GRANTS
  /** The namespace in which the set's namespaced permissions are needed. */
  readonly namespace: string
  /** True if the permissions are needed in a managed cluster other than the host, by the user of that cluster's kubeconfig. */
  readonly isRemote?: boolean
}

/** The attributes that one access review asks about. */
type Access =
  | { readonly nonResourceAttributes: { readonly verb: string; readonly path: string } }
  | { readonly resourceAttributes: Readonly<Record<string, string | undefined>> }

export interface Right {
  readonly grant: Grant
  readonly verb: string
  /** The resource or URL, written as for `kubectl auth can-i`. */
  readonly target: string
  readonly access: Access
}

const CHART_VALUES: Partial<Record<Need['set'], string>> = {
  members: 'members.enabled=true',
  vkobe: 'vkobe.enabled=true',
  'vkobe-ingress': 'vkobe.ingress=true',
  'vkobe-gateway': 'vkobe.gateway=true',
  'vkobe-metrics': 'vkobe.metricsApi=true',
  'cluster-api': 'rbac.clusterApi.pools=true',
  'cluster-api-namespaces': 'rbac.clusterApi.namespaces=true',
  'cluster-api-machines': 'that namespace in rbac.clusterApi.machineNamespaces',
  velero: 'velero.enabled=true',
  nodes: 'rbac.nodes=true',
  reboot: 'rbac.reboot=true',
  'start-first': 'rbac.startFirst=true',
  'make-room': 'rbac.makeRoom=true',
}

export function poolNeeds({ metadata: { namespace = '' }, spec: { backend, snapshot } }: ClusterPool): Need[] {
  const velero: Need[] = snapshot?.enabled ? [{ set: 'velero', namespace: snapshot.veleroNamespace }] : []
  if (backend.type === 'k3s') return [{ set: 'members', namespace: backend.k3s?.namespace ?? namespace }, ...velero]
  if (backend.type === 'vkobe') return [...vkobeSets(backend.vkobe).map((set) => ({ set, namespace })), ...velero]
  if (backend.type !== 'capi') return []
  const own: Need[] = backend.capi?.namespacePerMember ? [{ set: 'cluster-api-namespaces', namespace }] : []
  return [{ set: 'cluster-api', namespace }, ...own]
}

const vkobeSets = (vkobe: VkobeSettings | undefined): Need['set'][] => [
  'vkobe',
  ...(vkobe?.ingress ? ([vkobe.ingress.gateway ? 'vkobe-gateway' : 'vkobe-ingress'] as const) : []),
  ...(vkobe?.metricsApi ? (['vkobe-metrics'] as const) : []),
]

export function clusterNeeds({ spec: { provider, connection, drain } }: ManagedCluster): Need[] {
  const isRemote = connection.inCluster !== true
  const needs: Need[] = [{ set: 'nodes', namespace: 'kube-system', isRemote }]
  if (provider.type === 'reboot')
    needs.push({ set: 'reboot', namespace: provider.reboot?.namespace ?? 'kube-system', isRemote })
  if (drain.makeRoom) needs.push({ set: 'make-room', namespace: drain.makeRoom.namespace, isRemote })
  const place = provider.type === 'clusterApi' ? clusterPlaceOf(provider.clusterApi) : undefined
  return place === undefined ? needs : [...needs, { set: 'cluster-api-machines', namespace: place.namespace }]
}

export function rightsOf({ set, namespace }: Need): Right[] {
  const grants: readonly Grant[] = GRANTS[set]
  // The permissions on CRDs are not checked. An operator that installs its CRDs fails to start without them, and other
  // operators do not need them.
  const needed = grants.filter(
    ({ resources }) => set !== 'operator' || !resources?.includes('customresourcedefinitions'),
  )
  return rightsIn(needed, namespace)
}

export function rightsIn(grants: readonly Grant[], namespace: string): Right[] {
  return grants.flatMap((grant) =>
    grant.verbs.flatMap((verb) => [
      ...(grant.nonResourceURLs ?? []).map((path) => ({
        grant,
        verb,
        target: path,
        access: { nonResourceAttributes: { verb, path } },
      })),
      ...resourceRights(grant, verb, grant.namespaced ? (grant.namespace ?? namespace) : undefined),
    ]),
  )
}

function resourceRights(grant: Grant, verb: string, namespace: string | undefined): Right[] {
  const { apiGroups = [], resources = [], resourceNames = [undefined] } = grant
  return apiGroups.flatMap((group) =>
    resources.flatMap((path) =>
      resourceNames.map((name) => {
        const [resource, subresource] = path.split('/')
        const target = [[resource, group].filter(Boolean).join('.'), subresource, name].filter(Boolean).join('/')
        const resourceAttributes = { verb, group, resource, subresource, name, namespace }
        return { grant, verb, target, access: { resourceAttributes } }
      }),
    ),
  )
}

export function judgeRights(need: Need, denied: readonly Right[]): Verdict[] {
  const who = need.isRemote ? 'the user of its kubeconfig' : 'the operator'
  const byRole = Map.groupBy(denied, ({ grant }) => `${grant.role}\n${grant.optional}`)
  const problems = [...byRole.values()].flatMap((rights): Verdict[] => {
    const grant = rights[0]?.grant
    if (grant === undefined) return []
    const where = grant.namespaced ? `in namespace ${grant.namespace ?? need.namespace}` : 'cluster-wide'
    const message = `${who} may not ${describe(rights)} ${where}`
    if (grant.optional === undefined) return [error(message, fixFor(need, grant))]
    return [{ result: 'note', message: `${message}. That is optional. ${grant.optional}`, fix: fixFor(need, grant) }]
  })
  return orOk(problems, `${who} has the ${plural(rightsOf(need).length, 'right')} of ${sourceOf(need)}`)
}

/**
 * Returns the ClusterRoles that the operator binds for members. Their existence needs a separate check, because an
 * operator with admin rights passes every access review even if the roles were never created.
 */
export function boundRoles({ set }: Need): string[] {
  const grants: readonly Grant[] = GRANTS[set]
  return grants.flatMap(({ verbs, resourceNames = [] }) => (verbs.includes('bind') ? resourceNames : []))
}

export const judgeMissingRoles = (need: Need, missing: readonly string[]): Verdict =>
  error(
    `the host lacks ${plural(missing.length, 'ClusterRole')} that members need: ${missing.join(', ')}`,
    `apply ${sourceOf(need)}`,
  )

function describe(rights: readonly Right[]): string {
  const byTarget = [...Map.groupBy(rights, ({ target }) => target)]
  return someOf(
    byTarget.map(([target, own]) => `${own.map(({ verb }) => verb).join('/')} ${target}`),
    8,
  )
}

const sourceOf = ({ set }: Need): string =>
  set === 'stateless' ? 'the Role kobe-stateless' : `deploy/rbac/${set}.yaml`

function fixFor(need: Need, { role, namespaced, namespace = need.namespace }: Grant): string {
  if (need.set === 'stateless') return `run \`helm upgrade\`, which restores the ${role} and its binding`
  const apply = `apply the ${role} of ${sourceOf(need)} and bind it${namespaced ? ` in ${namespace}` : ''}`
  if (need.isRemote) return `in that cluster, ${apply} to that user`
  const value = CHART_VALUES[need.set]
  return `run \`helm upgrade\`${value === undefined ? '' : ` with ${value}`}, or ${apply} to the operator's ServiceAccount`
}
