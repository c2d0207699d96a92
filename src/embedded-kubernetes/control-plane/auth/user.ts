/** The user making a request. */
export interface UserInfo {
  readonly name: string
  readonly groups: readonly string[]
  /** The user's UID, such as that of a ServiceAccount. */
  readonly uid?: string
  /** Further facts that the authenticator knows about the user, such as the pod that a token is bound to. */
  readonly extra?: Readonly<Record<string, readonly string[]>>
}

/** The group of all authenticated users. */
export const AUTHENTICATED_GROUP = 'system:authenticated'
/** The group of requests without credentials. */
export const UNAUTHENTICATED_GROUP = 'system:unauthenticated'
/** Members of this group have all permissions. */
export const MASTERS_GROUP = 'system:masters'

export const ANONYMOUS: UserInfo = { name: 'system:anonymous', groups: [UNAUTHENTICATED_GROUP] }

/** Returns the user in the form used in API responses. */
export function describeUser({ name, uid, groups, extra }: UserInfo): Record<string, unknown> {
  return {
    username: name,
    ...(uid === undefined || uid === '' ? {} : { uid }),
    ...(groups.length === 0 ? {} : { groups }),
    ...(extra === undefined || Object.keys(extra).length === 0 ? {} : { extra }),
  }
}

const SERVICE_ACCOUNT_PREFIX = 'system:serviceaccount:'

export function serviceAccountUser(namespace: string, name: string): string {
  return `${SERVICE_ACCOUNT_PREFIX}${namespace}:${name}`
}

/** Returns the groups that every ServiceAccount of a namespace belongs to. */
export function serviceAccountGroups(namespace: string): string[] {
  return ['system:serviceaccounts', `system:serviceaccounts:${namespace}`]
}

/** Returns the namespace and name if the user is a ServiceAccount. */
export function parseServiceAccountUser(user: string): { namespace: string; name: string } | undefined {
  const match = /^system:serviceaccount:([a-z0-9]([-a-z0-9]*[a-z0-9])?):([a-z0-9]([-a-z0-9.]*[a-z0-9])?)$/.exec(user)
  const [, namespace, , name] = match ?? []
  return namespace === undefined || name === undefined ? undefined : { namespace, name }
}
