/** The PostgreSQL databases and roles that the k3s backend creates for its members. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import postgres from 'postgres'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { STATEFUL_SETS } from '../../../../src/api/builtin/apps.ts'
import { SECRETS } from '../../../../src/api/builtin/core.ts'
import type { MemberTarget } from '../../../../src/backends/backend.ts'
import { secretValue } from '../../../../src/backends/parts/pods/member.ts'
import { createPki } from '../../../../src/pki/index.ts'
import { cluster, k3s, namespace, startK3sBackend } from '../../../support/harness/k3s-backend.ts'
import { startPostgres, type TestPostgres } from '../../../support/harness/postgres.ts'
import { needs } from '../../../support/needs.ts'

const { client, backend, member, objectsOf, destroy, dyingAfter, stop } = await startK3sBackend()
afterAll(stop)

async function memberOn(stringData: { url: string; ca?: string }): Promise<MemberTarget> {
  const { metadata } = await client.create(SECRETS, {
    metadata: { namespace: 'default', generateName: 'pg-' },
    stringData,
  })
  const datastore = {
    secretRef: metadata.name,
    secretKey: 'url',
    goldenTemplates: false,
    ...(stringData.ca && { caKey: 'ca' }),
  }
  return member({ backend: { type: 'k3s', k3s, datastore }, cluster: { ...cluster, servers: 2 } })
}
const storedFor = async ({ name }: MemberTarget, key: string) =>
  secretValue(await client.get(SECRETS, { namespace, name: `${name}-datastore` }), key)
const endpointOf = async (target: MemberTarget) => new URL(await storedFor(target, 'endpoint'))

describe.runIf(needs('postgres'))('a datastore', () => {
  let server: TestPostgres
  beforeAll(async () => {
    server = await startPostgres({
      rules: ['host postgres confined all scram-sha-256', 'host all confined all reject'],
    })
    await server.sql`create role kobe login createdb createrole password 'SECRET'`
  })
  afterAll(() => server?.stop())

  const withDatastore = (url = `postgres://kobe:SECRET@${server.address}/postgres`) => memberOn({ url })

  it('gives each member a database that only it can use, and drops it with the role', async () => {
    const [one, two] = [await withDatastore(), await withDatastore()]
    await expect(dyingAfter(4).ensure(one)).rejects.toThrow('killed')
    for (const target of [one, two]) expect((await backend.ensure(target)).state).toBe('Provisioning')
    const [own, other] = [await endpointOf(one), await endpointOf(two)]
    const [session, mixedUp] = [postgres(own.href), postgres(new URL(other.pathname, own).href)]
    await session`create table kine (id int)`
    await expect(mixedUp`select 1`).rejects.toThrow('permission denied for database')

    // The session is still open, as that of a pod on a lost node would be.
    for (const target of [one, two]) await destroy(target)
    expect(await server.sql`select from pg_database where datname like 'k3s%'`).toHaveLength(0)
    expect(await server.sql`select from pg_roles where rolname like 'k3s%'`).toHaveLength(0)
    await Promise.all([session.end(), mixedUp.end()])
  })

  it('keeps a member until its database can be dropped', async () => {
    const target = await withDatastore()
    await backend.ensure(target)
    await server.sql`alter role kobe nologin`
    await expect(backend.destroy(target).then(() => backend.destroy(target))).rejects.toThrow('not permitted to log in')
    await server.sql`alter role kobe login`
    await destroy(target)
  })

  it('refuses a host name without a dot, which members in another namespace could not resolve', async () => {
    const target = await withDatastore(
      `postgres://kobe:SECRET@${server.address.replace('127.0.0.1', 'localhost')}/postgres`,
    )
    expect((await backend.ensure(target)).message).toContain('Write it in full, such as localhost.default.svc')
    await destroy(target)
  })

  it('serves an administrator who may connect only to its own database', async () => {
    await server.sql`create role confined login createdb createrole password 'SECRET'`
    const target = await withDatastore(`postgres://confined:SECRET@${server.address}/postgres`)
    expect((await backend.ensure(target)).state).toBe('Provisioning')
    await destroy(target)
  })

  it.each([
    ['postgres://kobe:wrong-SECRET@ADDRESS/postgres', 'password authentication failed'],
    ['mysql://kobe:SECRET@ADDRESS/', 'not a postgres:// URL'],
    ['kobe SECRET', 'not a postgres:// URL'],
    ['postgres://kobe:SECRET@ADDRESS/postgres?sslmode=require', 'must have an sslmode that the server supports'],
    ['postgres://kobe:SECRET@ADDRESS/postgres?sslcert=/admin.crt', 'members get no files except a CA'],
  ])('holds a member for %s without showing the password, and lets it go', async (url, why) => {
    const target = await withDatastore(url.replace('ADDRESS', server.address))
    const state = await backend.ensure(target)
    expect(state).toMatchObject({
      state: 'Unschedulable',
      reason: 'DatastoreUnavailable',
      message: expect.stringContaining(why),
    })
    expect(state.message).not.toContain('SECRET')
    expect(String(await objectsOf(target))).not.toContain(STATEFUL_SETS.kind)
    await destroy(target)
  })
})

/** Like RDS it refuses connections without TLS. Like Azure's, its schemas `public` belong to an administrative role. */
describe.runIf(needs('postgres'))('a managed datastore', () => {
  let server: TestPostgres
  let url: string
  const dir = mkdtempSync(join(tmpdir(), 'kobe-datastore-'))
  beforeAll(async () => {
    server = await startPostgres({ tls: true, rules: ['hostnossl all all all reject'] })
    url = `postgres://kobe:SECRET@${server.address}/postgres`
    await server.sql`create role cloud_admin`
    await server.sql`create role kobe login createdb createrole password 'SECRET' in role cloud_admin`
    const template = postgres(`postgres://postgres:test@${server.address}/template1?sslmode=require`)
    await template`alter schema public owner to cloud_admin`
    await template`revoke create on schema public from public`
    await template.end()
  })
  afterAll(async () => {
    await server?.stop()
    rmSync(dir, { recursive: true })
  })

  /** Connects as the member's pod would, with the files that it mounts. */
  async function asMember(target: MemberTarget, statement: string): Promise<void> {
    expect((await backend.ensure(target)).message).toMatch(/^waiting for/)
    const endpoint = await endpointOf(target)
    const caFile = endpoint.searchParams.get('sslrootcert')
    if (caFile !== null) {
      const { spec } = await client.get(STATEFUL_SETS, { namespace, name: `${target.name}-server` })
      const pod = spec.template?.spec
      expect(pod?.containers[0]?.volumeMounts).toContainEqual({
        name: 'datastore',
        mountPath: dirname(caFile),
        readOnly: true,
      })
      const secret = { secretName: `${target.name}-datastore`, items: [{ key: 'ca.crt', path: basename(caFile) }] }
      expect(pod?.volumes?.find(({ name }) => name === 'datastore')).toMatchObject({ secret })
      writeFileSync(join(dir, 'mounted'), await storedFor(target, 'ca.crt'))
      endpoint.searchParams.set('sslrootcert', join(dir, 'mounted'))
    }
    // The driver of k3s has this default.
    if (!endpoint.searchParams.has('sslmode')) endpoint.searchParams.set('sslmode', 'prefer')
    const session = postgres(endpoint.href)
    await session.unsafe(statement).finally(() => session.end())
  }

  it('is reached over TLS by a URL without sslmode', async () => {
    await asMember(await memberOn({ url }), 'select 1')
  })

  it('lets a member create its table although an administrative role owns the schema', async () => {
    await asMember(await memberOn({ url: `${url}?sslmode=require` }), 'create table kine (id int)')
  })

  it("gives members the CA in the operator's sslrootcert file, but no key beside it", async () => {
    writeFileSync(join(dir, 'bundle.pem'), `${server.ca.key}\n${server.ca.cert}`)
    const target = await memberOn({ url: `${url}?sslmode=verify-full&sslrootcert=${dir}/bundle.pem` })
    await asMember(target, 'select 1')
    expect(await storedFor(target, 'ca.crt')).not.toContain('KEY')
  })

  it('is verified by the operator and by members with the CA in its Secret', async () => {
    const target = await memberOn({ url, ca: server.ca.cert })
    await asMember(target, 'select 1')
    expect((await endpointOf(target)).searchParams.get('sslmode')).toBe('verify-full')
    const wrong = await memberOn({ url, ca: (await createPki({ hosts: [] })).caCert })
    expect((await backend.ensure(wrong)).message).toContain('caKey must name its CA')
  })
})
