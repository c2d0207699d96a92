/** Derives the URL of a member's database from the administrator's URL. The functions are pure. */
import { DATASTORE_CA } from './render/volumes.ts'

/** URL parameters that members cannot use, because they name files in the operator's container, such as the administrator's credentials. */
const FILE_PARAMETERS = ['sslcert', 'sslkey', 'sslcrl', 'passfile']

/**
 * Returns why members cannot use the administrator's URL: it has one of the `FILE_PARAMETERS`, or a short host name
 * that they cannot resolve. `serviceNamespace` is the pool's namespace, and is given only if members run in a different
 * one.
 */
export function whyNotForMembers(admin: URL, serviceNamespace: string | undefined): string | undefined {
  const file = FILE_PARAMETERS.find((key) => admin.searchParams.has(key))
  if (file !== undefined) return `the URL has ${file}, but members get no files except a CA, and log in by password`
  const { hostname } = admin
  if (serviceNamespace === undefined || /[.:]/.test(hostname)) return undefined
  return `members run in another namespace, where the host name ${hostname} is unknown. Write it in full, such as ${hostname}.${serviceNamespace}.svc`
}

/**
 * Returns the `sslmode` for the datastore. With a CA, it is `verify-full` unless the URL sets a mode. If the result is
 * undefined, TLS is used where the server offers it.
 */
export function sslModeOf({ searchParams }: URL, hasOwnCa: boolean): string | undefined {
  if (searchParams.get('sslrootcert') === 'system') return 'verify-full'
  return searchParams.get('sslmode') ?? (hasOwnCa ? 'verify-full' : undefined)
}

interface MemberLogin {
  readonly name: string
  readonly password: string
  readonly sslMode: string | undefined
  readonly hasCa: boolean
}

export function memberUrl(admin: URL, { name, password, sslMode, hasCa }: MemberLogin): string {
  const query = new URLSearchParams(admin.search)
  for (const key of ['user', 'password', 'dbname', 'sslrootcert']) query.delete(key)
  if (sslMode !== undefined) query.set('sslmode', sslMode)
  if (hasCa) query.set('sslrootcert', DATASTORE_CA)
  return `postgres://${name}:${password}@${admin.host}/${name}${query.size === 0 ? '' : `?${query}`}`
}
