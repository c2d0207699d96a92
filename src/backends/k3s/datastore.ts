/** Creates and drops a PostgreSQL database and login role for each member of a pool with `backend.datastore`. */

import { hash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import type { Sql } from 'postgres'
import { SECRETS } from '../../api/builtin/core.ts'
import type { KubeObject } from '../../api/resource.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { codeOf } from '../../base/error-code.ts'
import { errorMessage } from '../../base/error-message.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { MemberTarget } from '../backend.ts'
import { held } from '../parts/pods/causes.ts'
import { type HostMember, MemberProblemError, secretValue } from '../parts/pods/member.ts'
import { newPassword } from './credentials.ts'
import { memberUrl, sslModeOf, whyNotForMembers } from './datastore-url.ts'

const TIMEOUT_SECONDS = 10
/** The SQLSTATE of a refusal by pg_hba.conf. */
const NOT_ADMITTED = '28000'
/**
 * The SQLSTATEs which mean that the administrator may not use a database: a refusal by pg_hba.conf, a refusal by a
 * connection pooler (08P01), and a missing privilege (42501).
 */
const KEPT_OUT = [NOT_ADMITTED, '08P01', '42501']

/**
 * Returns the name of a member's database and role, which fits PostgreSQL's limit of 63 bytes. A hash of the UID
 * separates members with the same name whose operators share a server.
 */
export function databaseName({ name, uid }: Pick<MemberTarget, 'name' | 'uid'>): string {
  const suffix = hash('sha256', uid).slice(0, 12)
  return `k3s_${name.replace(/[^a-z0-9]/g, '_').slice(0, 46)}_${suffix}`
}

interface Admin {
  readonly url: URL
  readonly sslMode: string | undefined
  /** The certificates that the server is verified with, as PEM. */
  readonly ca: string | undefined
}

/**
 * Returns the content of the member's datastore Secret: a URL with a new password, and the CA. It tests the
 * administrator's connection first, so that an address which the operator cannot reach is not stored with a member.
 */
export async function newConnection(member: HostMember): Promise<Record<string, string>> {
  const { target, host, inCluster } = member
  const admin = await adminOf(member)
  const why = whyNotForMembers(admin.url, inCluster && host.name !== target.namespace ? target.namespace : undefined)
  if (why !== undefined) throw unavailable(member, why, 'must hold a URL that also works in the pods of members')
  await connected(member, admin, (sql) => sql`select 1`)
  const { url, sslMode, ca } = admin
  const endpoint = memberUrl(url, {
    name: databaseName(target),
    password: newPassword(),
    sslMode,
    hasCa: ca !== undefined,
  })
  return omitUndefined({ endpoint, 'ca.crt': ca })
}

/** Creates the member's role and database. It is idempotent, so it can be repeated after a crash. */
export async function createDatabase(member: HostMember, endpoint: string): Promise<void> {
  const name = databaseName(member.target)
  const admin = await adminOf(member)
  await connected(member, admin, async (sql) => {
    if ((await sql`select from pg_roles where rolname = ${name}`).length === 0) {
      // DDL statements take no bind parameters, so the server's `format` function quotes the name and the password.
      const { password } = new URL(endpoint)
      const [{ ddl }] = await sql<[{ ddl: string }]>`
        select format('create role %I login password %L', ${name}::text, ${password}::text) as ddl`
      await sql.unsafe(ddl)
    }
    // An administrator who is not a superuser can create a database for a role only after becoming a member of that role.
    await sql`grant ${sql(name)} to current_user`
    if ((await sql`select from pg_database where datname = ${name}`).length === 0) {
      await sql`create database ${sql(name)} owner ${sql(name)}`
    }
    await sql`revoke all on database ${sql(name)} from public`
  })
  await connected(member, admin, (sql) => grantSchema(sql, name), name)
}

/**
 * Lets the member's role create tables in the schema `public`. On Azure, an administrative role owns that schema in
 * every database, so even the database's owner needs this grant.
 */
async function grantSchema(sql: Sql, role: string): Promise<void> {
  try {
    await sql`grant usage, create on schema public to ${sql(role)}`
  } catch (error) {
    // A refusal is ignored. Most servers do not need the grant, and some deny the administrator access to the new database.
    if (!KEPT_OUT.includes(codeOf(error))) throw error
  }
}

export async function removeDatabase(member: HostMember, objects: readonly KubeObject[]): Promise<void> {
  const { name, creationManifest } = member.target
  try {
    await dropDatabase(member)
  } catch (error) {
    // The error is ignored for a member that never reached its datastore, so that an unreachable datastore cannot block its deletion.
    const reached =
      creationManifest !== undefined || objects.some(({ metadata }) => metadata.name === `${name}-datastore`)
    if (reached) throw error
  }
}

async function dropDatabase(member: HostMember): Promise<void> {
  const name = databaseName(member.target)
  await connected(member, await adminOf(member), async (sql) => {
    await sql`drop database if exists ${sql(name)} with (force)`
    if ((await sql`select from pg_roles where rolname = ${name}`).length > 0) await sql`drop role ${sql(name)}`
  })
}

function settingsOf({ target }: HostMember) {
  if (target.backend.datastore === undefined) throw new TypeError(`${target.name} has no datastore`)
  return target.backend.datastore
}

function unavailable(member: HostMember, why: string, rule: string): MemberProblemError {
  const { secretKey, secretRef } = settingsOf(member)
  const message = `cannot use the datastore: ${why}. Key ${secretKey} of Secret ${secretRef} ${rule}`
  return new MemberProblemError(held(Reason.DatastoreUnavailable, message))
}

const failure = (member: HostMember, error: unknown): MemberProblemError =>
  unavailable(member, errorMessage(error), ruleBehind(codeOf(error)))

function ruleBehind(code: string): string {
  if (code === NOT_ADMITTED) return 'must hold a URL whose role and sslmode the server admits'
  return /CERT|SSL|TLS|SIGNATURE/.test(code)
    ? 'must have an sslmode that the server supports, and spec.backend.datastore.caKey must name its CA'
    : 'must hold the URL of a PostgreSQL role with CREATEDB and CREATEROLE'
}

async function adminOf(member: HostMember): Promise<Admin> {
  const { secretRef: name, secretKey, caKey } = settingsOf(member)
  try {
    const secret = await member.host.client.get(SECRETS, { namespace: member.target.namespace, name })
    const url = URL.parse(secretValue(secret, secretKey).trim())
    if (url === null || !/^postgres(ql)?:$/.test(url.protocol) || url.hostname === '') {
      throw new Error('the value is not a postgres:// URL')
    }
    const ca = caKey === undefined ? await rootCertificateOf(url) : certificatesIn(secretValue(secret, caKey))
    return { url, ca, sslMode: sslModeOf(url, caKey !== undefined) }
  } catch (error) {
    throw failure(member, error)
  }
}

async function rootCertificateOf({ searchParams }: URL): Promise<string | undefined> {
  const file = searchParams.get('sslrootcert')
  return file && file !== 'system' ? certificatesIn(await readFile(file, 'utf8')) : undefined
}

/**
 * Extracts the PEM certificates from a text. Anything else, such as a private key, is dropped, because lease holders
 * can read the result.
 */
function certificatesIn(text: string): string {
  const certificates = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
  if (certificates === null) throw new Error('the CA holds no PEM certificate')
  return `${certificates.join('\n')}\n`
}

async function connected<T>(
  member: HostMember,
  admin: Admin,
  work: (sql: Sql) => Promise<T>,
  database?: string,
): Promise<T> {
  try {
    const sql = await connect(admin, database)
    return await work(sql).finally(() => sql.end({ timeout: 1 }))
  } catch (error) {
    throw failure(member, error)
  }
}

async function connect(admin: Admin, database: string | undefined): Promise<Sql> {
  const { default: postgres } = await import('postgres')
  return postgres(admin.url.href, {
    ...omitUndefined<{ database?: string; ssl?: object | 'prefer' }>({ database, ssl: sslOf(admin) }),
    max: 1,
    fetch_types: false,
    connect_timeout: TIMEOUT_SECONDS,
    connection: { application_name: 'kobe', lock_timeout: TIMEOUT_SECONDS * 1000 },
    // Notices such as "does not exist, skipping" are dropped, because the driver would print them to stdout.
    onnotice: () => undefined,
  })
}

/**
 * Returns the driver's `ssl` option, or undefined to let the URL decide. Without any TLS setting it returns `prefer`,
 * because the driver, unlike libpq and k3s, never tries TLS unless told to.
 */
function sslOf({ url, sslMode, ca }: Admin): object | 'prefer' | undefined {
  if (ca === undefined) return sslMode === undefined && !url.searchParams.has('ssl') ? 'prefer' : undefined
  if (sslMode === 'disable') return undefined
  return sslMode === 'verify-full' ? { ca } : { ca, checkServerIdentity: () => undefined }
}
