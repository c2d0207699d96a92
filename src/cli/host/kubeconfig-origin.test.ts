import { randomUUID } from 'node:crypto'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { sendJson, startScriptedServer } from '../../../test/support/fakes/scripted-server.ts'
import { kubeconfigText } from '../../../test/support/fixtures/kubeconfig.ts'
import { connectionOf } from '../../kube/client/kube-client.ts'
import { originOf } from './kubeconfig-origin.ts'

/** It lacks every claim that a library would insist on. */
const ID_TOKEN = `e30.${btoa('{"exp":99999999999}')}.c2ln`

async function expiredLogin(cleanup: AsyncDisposableStack, answer: () => [number, object]) {
  const issuer = cleanup.use(
    await startScriptedServer(({ path, headers }, response) =>
      path === '/token'
        ? sendJson(response, ...answer())
        : sendJson(response, 200, { token_endpoint: `http://${headers.host}/token` }),
    ),
  )
  const path = join(cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'origin-'))).path, 'config')
  const login = { 'idp-issuer-url': issuer.url, 'client-id': randomUUID(), 'refresh-token': 'first-secret' }
  const write = (server: string, more: object = {}) =>
    writeFileSync(path, kubeconfigText(server, { 'auth-provider': { name: 'oidc', config: { ...login, ...more } } }))
  write('https://one.test')
  const { credentials } = connectionOf({ kubeconfigPath: path, origin: originOf([path]) })
  const stored = () => parse(readFileSync(path, 'utf8')).users[0].user['auth-provider'].config
  return { issuer, write, credentials, stored }
}

const RENEWED: [number, object] = [200, { id_token: ID_TOKEN, refresh_token: 'second' }]

test('the new tokens are saved, whatever the claims are', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { credentials, stored } = await expiredLogin(cleanup, () => RENEWED)
  expect((await credentials()).headers).toEqual({ authorization: `Bearer ${ID_TOKEN}` })
  expect(stored()).toMatchObject({ 'id-token': ID_TOKEN, 'refresh-token': 'second' })
})

test("the login of a kubeconfig that has replaced the run's is neither spent nor sent", async () => {
  await using cleanup = new AsyncDisposableStack()
  const { issuer, write, credentials } = await expiredLogin(cleanup, () => RENEWED)
  write('https://two.test', { 'id-token': ID_TOKEN })
  await expect(credentials()).rejects.toThrow('now belongs to another server')
  expect(issuer.requests).toEqual([])
})

test('a login that is saved during a renewal stays', async () => {
  await using cleanup = new AsyncDisposableStack()
  const login = await expiredLogin(cleanup, () => {
    login.write('https://two.test', { 'refresh-token': 'newer' })
    return RENEWED
  })
  await login.credentials()
  expect(login.stored()).toEqual(expect.not.objectContaining({ 'id-token': ID_TOKEN }))
  expect(login.stored()['refresh-token']).toBe('newer')
})

test('an error does not repeat the refresh token', async () => {
  await using cleanup = new AsyncDisposableStack()
  const refusal = { error: 'invalid_grant', error_description: 'unknown: first-secret' }
  const { credentials } = await expiredLogin(cleanup, () => [400, refusal])
  await expect(credentials()).rejects.toThrow(/invalid_grant: unknown: \.\.\.$/)
})
