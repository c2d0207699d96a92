/**
 * Renders the ServiceAccount and the roles that Kobe uses in a managed cluster. The rules come from deploy/rbac. The
 * objects have other names than in deploy/rbac, because the cluster may also run a Kobe operator, whose account has
 * other rights.
 */
import { NAMESPACES, SECRETS, SERVICE_ACCOUNTS } from '../../api/builtin/core.ts'
import { CLUSTER_ROLE_BINDINGS, CLUSTER_ROLES, ROLE_BINDINGS, ROLES } from '../../api/builtin/rbac.ts'
import { apiVersionOf, type KubeObject, type ResourceType } from '../../api/resource.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { GRANTS } from '../doctor/generated/grants.ts'
import type { Grant } from '../doctor/rights.ts'

/** The name and namespace of the ServiceAccount, and of the Secret that contains its token. */
export const ACCOUNT = { name: 'kobe-access', namespace: 'kobe-access' }

export interface AccountNeeds {
  /** The namespace in which the `reboot` provider runs its pods, or undefined for other providers. */
  readonly rebootNamespace: string | undefined
  readonly hookNamespaces: readonly string[]
  readonly jobChecks: boolean
  readonly startFirst: boolean
  /** The namespace of the placeholders, or undefined if the cluster has no `drain.makeRoom`. */
  readonly roomNamespace?: string | undefined
}

interface Metadata {
  readonly name: string
  readonly namespace?: string
  readonly annotations?: Readonly<Record<string, string>>
}

export interface AccountObject {
  readonly type: ResourceType
  readonly manifest: { readonly metadata: Metadata; readonly [field: string]: unknown }
}

export const isOfAccount = ({ metadata }: KubeObject): boolean => metadata.labels?.[Label.managedBy] === ACCOUNT.name

/**
 * Returns the manifests of the account and its roles. Each need gets a separate role, so that applying the manifests
 * again with fewer needs does not remove rights that were granted earlier.
 */
export function renderAccount({
  rebootNamespace,
  hookNamespaces,
  jobChecks,
  startFirst,
  roomNamespace,
}: AccountNeeds): AccountObject[] {
  const isAboutJobs = ({ resources, verbs }: Grant): boolean =>
    resources?.includes('jobs') === true && verbs.includes('create')
  const annotations = { 'kubernetes.io/service-account.name': ACCOUNT.name }
  return [
    render(NAMESPACES, { name: ACCOUNT.namespace }),
    render(SERVICE_ACCOUNTS, ACCOUNT, { automountServiceAccountToken: false }),
    ...renderRoles(
      'nodes',
      GRANTS.nodes.filter((grant) => !isAboutJobs(grant)),
    ),
    ...(jobChecks ? renderRoles('job-checks', GRANTS.nodes.filter(isAboutJobs)) : []),
    ...(rebootNamespace === undefined ? [] : renderRoles('reboot', GRANTS.reboot, rebootNamespace)),
    ...[...new Set(hookNamespaces)].flatMap((namespace) =>
      renderRoles(
        'hooks',
        GRANTS.reboot.filter(({ resources }: Grant) => !resources?.includes('daemonsets')),
        namespace,
      ),
    ),
    ...(startFirst ? renderRoles('start-first', GRANTS['start-first']) : []),
    ...(roomNamespace === undefined ? [] : renderRoles('make-room', GRANTS['make-room'], roomNamespace)),
    render(SECRETS, { ...ACCOUNT, annotations }, { type: 'kubernetes.io/service-account-token' }),
  ]
}

function renderRoles(purpose: string, grants: readonly Grant[], namespace = 'kube-system'): AccountObject[] {
  const name = `${ACCOUNT.name}-${purpose}`
  const places = Map.groupBy(grants, (grant) => (grant.namespaced ? (grant.namespace ?? namespace) : undefined))
  return [...places].flatMap(([place, own]) => {
    const namespaced = place !== undefined
    const [role, binding] = namespaced ? [ROLES, ROLE_BINDINGS] : [CLUSTER_ROLES, CLUSTER_ROLE_BINDINGS]
    const metadata = namespaced ? { name, namespace: place } : { name }
    const rules = own.map(({ apiGroups, resources, resourceNames, nonResourceURLs, verbs }) =>
      omitUndefined<Partial<Grant>>({ apiGroups, resources, resourceNames, nonResourceURLs, verbs }),
    )
    const roleRef = { apiGroup: role.group, kind: role.kind, name }
    const subjects = [{ kind: SERVICE_ACCOUNTS.kind, ...ACCOUNT }]
    return [render(role, metadata, { rules }), render(binding, metadata, { roleRef, subjects })]
  })
}

function render(type: ResourceType, named: Metadata, fields: object = {}): AccountObject {
  const metadata = { ...named, labels: { [Label.managedBy]: ACCOUNT.name } }
  return { type, manifest: { apiVersion: apiVersionOf(type), kind: type.kind, metadata, ...fields } }
}
