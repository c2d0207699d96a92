/** The PostgreSQL databases and roles that the k3s backend creates for its members. */
import postgres from 'postgres'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { STATEFUL_SETS } from '../../src/api/builtin/apps.ts'
import { SECRETS } from '../../src/api/builtin/core.ts'
import type { MemberTarget } from '../../src/backends/backend.ts'
import { secretValue } from '../../src/backends/host/member.ts'
import { cluster, k3s, namespace, startK3sBackend } from '../support/k3s-backend.ts'
import { needs } from '../support/needs.ts'
import { startPostgres, type TestPostgres } from '../support/postgres.ts'

const { client, backend, member, objectsOf, destroy, dyingAfter, stop } = await startK3sBackend()
afterAll(stop)

describe.runIf(needs('postgres'))('a datastore', () => {
  let server: TestPostgres
  beforeAll(async () => {
    server = await startPostgres()
    await server.sql`create role kobe login createdb createrole password 'SECRET'`
  })
  afterAll(() => server?.stop())

  async function withDatastore(url = `postgres://kobe:SECRET@${server.address}/postgres?sslmode=disable`) {
    const { metadata } = await client.create(SECRETS, {
      metadata: { namespace: 'default', generateName: 'pg-' },
      stringData: { url },
    })
    const datastore = { secretRef: metadata.name, secretKey: 'url', goldenTemplates: false }
    return member({ backend: { type: 'k3s', k3s, datastore }, cluster: { ...cluster, servers: 2 } })
  }
  const endpointOf = async ({ name }: MemberTarget) =>
    new URL(secretValue(await client.get(SECRETS, { namespace, name: `${name}-datastore` }), 'endpoint'))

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

  it.each([
    ['postgres://kobe:wrong-SECRET@ADDRESS/postgres', 'password authentication failed'],
    ['mysql://kobe:SECRET@ADDRESS/', 'not a postgres:// URL'],
    ['kobe SECRET', 'not a postgres:// URL'],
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
