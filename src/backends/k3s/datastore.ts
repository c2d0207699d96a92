/** A PostgreSQL database and login role for each member of a pool with `backend.datastore`. */

import { hash } from 'node:crypto'
import type { Sql } from 'postgres'
import { SECRETS } from '../../api/builtin/core.ts'
import type { KubeObject } from '../../api/resource.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { errorMessage } from '../../base/error-message.ts'
import type { MemberTarget } from '../backend.ts'
import { held } from '../host/causes.ts'
import { type HostMember, MemberProblemError, secretValue } from '../host/member.ts'
import { newPassword } from './credentials.ts'

const TIMEOUT_SECONDS = 10

/** At most 63 bytes. The UID keeps apart members of the same name whose operators share a server. */
export function databaseName({ name, uid }: Pick<MemberTarget, 'name' | 'uid'>): string {
  const suffix = hash('sha256', uid).slice(0, 12)
  return `k3s_${name.replace(/[^a-z0-9]/g, '_').slice(0, 46)}_${suffix}`
}

/** A connection URL with a new password. It connects first, so that a wrong address is never stored with a member. */
export function newEndpoint(member: HostMember): Promise<string> {
  return asAdmin(member, async (sql, admin) => {
    await sql`select 1`
    const name = databaseName(member.target)
    const query = new URLSearchParams(admin.search)
    for (const key of ['user', 'password', 'dbname']) query.delete(key)
    return `postgres://${name}:${newPassword()}@${admin.host}/${name}${query.size === 0 ? '' : `?${query}`}`
  })
}

/** Each statement can be repeated after a crash. */
export function createDatabase(member: HostMember, endpoint: string): Promise<void> {
  const name = databaseName(member.target)
  return asAdmin(member, async (sql) => {
    if ((await sql`select from pg_roles where rolname = ${name}`).length === 0) {
      // DDL takes no parameters, so the server does the quoting.
      const { password } = new URL(endpoint)
      const [{ ddl }] = await sql<[{ ddl: string }]>`
        select format('create role %I login password %L', ${name}::text, ${password}::text) as ddl`
      await sql.unsafe(ddl)
    }
    // An admin who is no superuser can only give a database to a role of which it is a member.
    await sql`grant ${sql(name)} to current_user`
    if ((await sql`select from pg_database where datname = ${name}`).length === 0) {
      await sql`create database ${sql(name)} owner ${sql(name)}`
    }
    await sql`revoke all on database ${sql(name)} from public`
  })
}

export async function removeDatabase(member: HostMember, objects: readonly KubeObject[]): Promise<void> {
  const { name, creationManifest } = member.target
  try {
    await dropDatabase(member)
  } catch (error) {
    // A member that never reached its datastore must not be stuck on it.
    const reached =
      creationManifest !== undefined || objects.some(({ metadata }) => metadata.name === `${name}-datastore`)
    if (reached) throw error
  }
}

function dropDatabase(member: HostMember): Promise<void> {
  const name = databaseName(member.target)
  return asAdmin(member, async (sql) => {
    await sql`drop database if exists ${sql(name)} with (force)`
    if ((await sql`select from pg_roles where rolname = ${name}`).length > 0) await sql`drop role ${sql(name)}`
  })
}

async function asAdmin<T>({ host, target }: HostMember, work: (sql: Sql, admin: URL) => Promise<T>): Promise<T> {
  const { datastore } = target.backend
  if (datastore === undefined) throw new TypeError(`${target.name} has no datastore`)
  try {
    const secret = await host.client.get(SECRETS, { namespace: target.namespace, name: datastore.secretRef })
    const admin = URL.parse(secretValue(secret, datastore.secretKey).trim())
    if (admin === null || !/^postgres(ql)?:$/.test(admin.protocol) || admin.hostname === '') {
      throw new Error('the value is not a postgres:// URL')
    }
    const sql = await connect(admin)
    return await work(sql, admin).finally(() => sql.end({ timeout: 1 }))
  } catch (error) {
    const why = errorMessage(error)
    const fix = `Key ${datastore.secretKey} of Secret ${datastore.secretRef} must hold the URL of a PostgreSQL role with CREATEDB and CREATEROLE`
    throw new MemberProblemError(held(Reason.DatastoreUnavailable, `cannot use the datastore: ${why}. ${fix}`))
  }
}

async function connect(url: URL): Promise<Sql> {
  const { default: postgres } = await import('postgres')
  return postgres(url.href, {
    max: 1,
    fetch_types: false,
    connect_timeout: TIMEOUT_SECONDS,
    connection: { application_name: 'kobe', lock_timeout: TIMEOUT_SECONDS * 1000 },
    // Notices such as "does not exist, skipping" would go to stdout.
    onnotice: () => undefined,
  })
}
