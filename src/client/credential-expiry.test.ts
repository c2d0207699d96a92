import { expect, test } from 'vitest'
import { credentialWarning } from './credential-expiry.ts'

const HOUR_MS = 3_600_000
const LEASE = { id: 'lease-1', phase: 'Bound', profile: 'ci', ttl: '1h' } as const
const tokenFor = (ms: number) =>
  `e30.${Buffer.from(JSON.stringify({ exp: (Date.now() + ms) / 1000 })).toString('base64url')}.x`
const login = { fix: '', authorize: async () => '' }

test.each([
  ['a token that ends before the lease', { token: tokenFor(HOUR_MS / 2) }, true],
  ['a token that ends before the last extension does', { token: tokenFor(2 * HOUR_MS) }, true],
  ['a token that outlasts the lease', { token: tokenFor(4 * HOUR_MS) }, false],
  ['a static token', { token: 'secret' }, false],
  ['a login that is renewed', { credentials: login }, false],
  ['a login that is not renewed', { credentials: { ...login, lastToken: () => tokenFor(60_000) } }, true],
])('%s', (_, credential, isWarned) => {
  const lease = { ...LEASE, expires_at: new Date(Date.now() + HOUR_MS).toISOString() }
  const warning = credentialWarning({ endpoint: '', source: '', ...credential }, lease)
  expect(warning?.why?.includes('cannot be extended, kept after a failure or released') ?? false).toBe(isWarned)
})
