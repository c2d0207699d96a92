import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createHttpWorld, type HttpWorld, NAMESPACE, TOKEN } from '../../../test/support/harness/http-world.ts'
import { SECRETS } from '../../api/builtin/core.ts'
import { ACCESS_POLICIES } from '../../api/v1alpha1/resources.ts'

let world: HttpWorld
beforeEach(async () => {
  world = await createHttpWorld()
})
afterEach(() => world[Symbol.asyncDispose]())

const pools = (authorization?: string) =>
  world.app
    .inject({ url: '/v1/pools', headers: authorization === undefined ? {} : { authorization } })
    .then((answer) => answer.statusCode)

describe('authentication', () => {
  it.each([
    ['no credential', undefined],
    ['a wrong token', 'Bearer wrong'],
    ['a prefix of the token', `Bearer ${TOKEN.slice(0, -1)}`],
    ['an empty token', 'Bearer '],
    ['another scheme', `Basic ${TOKEN}`],
    ['two tokens', `Bearer ${TOKEN} ${TOKEN}`],
  ])('denies %s', async (_case, authorization) => {
    expect(await pools(authorization)).toBe(401)
  })

  it('accepts the token, whatever the case of the scheme', async () => {
    expect([await pools(`Bearer ${TOKEN}`), await pools(`bearer ${TOKEN}`)]).toEqual([200, 200])
  })

  it('returns 401 before it validates the body', async () => {
    const answer = await world.app.inject({ method: 'POST', url: '/v1/leases', payload: { profile: 7 } })
    expect([answer.statusCode, answer.json().reason, answer.headers['www-authenticate']]).toEqual([
      401,
      'unauthorized',
      'Bearer',
    ])
  })

  it('follows a changed token at once', async () => {
    const data = { token: Buffer.from('new-token\n').toString('base64') }
    await world.kube.patch(SECRETS, { name: 'ci-token', namespace: NAMESPACE }, { type: 'merge', body: { data } })
    await world.synced()
    expect([await pools(`Bearer ${TOKEN}`), await pools('Bearer new-token')]).toEqual([401, 200])
  })

  it('denies everybody once the policy, or its Secret, is gone', async () => {
    await world.policy('other', 'other-token')
    await world.kube.delete(SECRETS, { name: 'other-token', namespace: NAMESPACE })
    await world.kube.delete(ACCESS_POLICIES, { name: 'ci', namespace: NAMESPACE })
    await world.synced()
    expect([await pools(`Bearer ${TOKEN}`), await pools('Bearer other-token'), await pools('Bearer ')]).toEqual([
      401, 401, 401,
    ])
    await world.policy('admin', 'admin-token')
    await world.policy('team', 'team-token', { clusters: [] })
    await world.synced()
    const status = async (token: string) =>
      (await world.call('GET', '/v1/status', undefined, { authorization: `Bearer ${token}` })).body
    expect((await status('admin-token')).notes).toEqual([
      { reason: 'CredentialMissing', message: expect.stringContaining('AccessPolicy other') },
    ])
    for (const token of ['team-token', 'wrong']) expect(JSON.stringify(await status(token))).not.toMatch(/other|admin/)
  })

  it('denies a token whose policy has no rule for it', async () => {
    await world.policy('ruled', 'ruled-token', { match: { claim: 'group', value: 'admins' } })
    await world.policy('subbed', 'subbed-token', { match: { claim: 'sub', value: 'subbed' } })
    await world.synced()
    expect([await pools('Bearer ruled-token'), await pools('Bearer subbed-token')]).toEqual([401, 200])
  })

  it('takes the first policy that accepts the token and has a rule for it', async () => {
    const match = { claim: 'sub', value: 'nobody' }
    await world.policy('a', 'shared-token', { match, pools: ['*'] })
    await world.policy('b', 'shared-token', { pools: ['b-*'] })
    await world.policy('c', 'shared-token', { pools: ['c-*'] })
    await world.synced()
    const { body } = await world.call('GET', '/v1/status', undefined, { authorization: 'Bearer shared-token' })
    expect(body.auth.sessions).toEqual([{ method: 'token', identity: 'b', pools: ['b-*'] }])
  })

  it('reports a sandbox grant, which has no effect, and still authenticates', async () => {
    const limits = { maxTtl: '1h', maxConcurrentLeases: 1, resourceCeiling: { maxCpu: '1', maxMemory: '1Gi' } }
    await world.policy('sandy', 'sandy-token', { sandbox: { pools: ['*'], verbs: ['lease'], ...limits } })
    await world.synced()
    expect(await pools('Bearer sandy-token')).toBe(200)
    const { body } = await world.call('GET', '/v1/status')
    const message = 'AccessPolicy sandy: spec.rules[0].sandbox has no effect: sandbox pools are not implemented'
    expect(body.notes).toEqual([{ reason: 'SpecIgnored', message }])
    expect(world.logs.filter((line) => line.message === message)).toHaveLength(1)
  })

  it('counts successes and failures, without identities', async () => {
    await pools(`Bearer ${TOKEN}`)
    await pools('Bearer wrong')
    const text = await world.registry.metrics()
    expect(text).toContain('kobe_auth_success_total{provider="ci",method="token"} 1')
    expect(text).toContain('kobe_auth_failure_total{provider="all",reason="no_matching_policy"} 1')
  })

  it('writes no token into the log', async () => {
    await pools(`Bearer ${TOKEN}`)
    await pools('Bearer wrong-secret')
    const text = JSON.stringify(world.logs)
    expect(text).not.toContain(TOKEN)
    expect(text).not.toContain('wrong-secret')
  })
})
