/** Defines `kobe login` and `kobe logout`. */
import { existsSync, rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { createApi, type KobeApi } from '../../../client/api.ts'
import { ignoreError, KobeError } from '../../../client/errors.ts'
import { sshCredentials } from '../../../client/login/credentials.ts'
import { type Login, loginPath, type OidcLogin, readLogin, type SshLogin } from '../../../client/login/logins.ts'
import { withLock, writePrivate } from '../../../client/save-file.ts'
import type { ApiTarget } from '../../../client/transport.ts'
import { type CommandContext, defineCommand, stringOption } from '../../define-command.ts'
import { EXIT, UserError, usageError } from '../../user-error.ts'

export const loginCommand = defineCommand({
  details: [
    "Without options, opens your browser at the OIDC issuer of the endpoint's AccessPolicy. Later commands renew the login for as",
    'long as the issuer allows. With --ssh, every request is signed with an Ed25519 key instead, and no secret is stored.',
    '',
    'The login is kept in <config>/kobe/logins and is used for this endpoint only. It takes precedence over a saved token,',
    'but not over KOBE_TOKEN or --token-file. The refresh token of an earlier login is revoked.',
  ].join('\n'),
  examples: [
    ['kobe login', 'in your browser'],
    ['kobe login --device', 'on a machine without a browser'],
    ['kobe login --ssh', 'with a key of your SSH agent, or ~/.ssh/id_ed25519'],
  ],
  options: [
    { flags: '--device', description: 'show a code to enter in a browser on any machine' },
    { flags: '--ssh', description: 'use the first of your SSH keys that the server accepts' },
    {
      flags: '--ssh-key <path>',
      description: 'use this SSH key; one with a passphrase must be in your agent',
      complete: 'file',
    },
  ],
  async run(context, input) {
    const keyFile = stringOption(input, 'sshKey')
    const isDevice = input.options.device === true
    const isSsh = input.options.ssh === true || keyFile !== undefined
    if (isSsh && isDevice) throw usageError('--device and --ssh cannot be used together', 'choose one of them')
    const { token: _token, credentials: _credentials, ...target } = (await context.api()).target
    const { login, identity } = isSsh
      ? await logInByKey(context, target, keyFile && resolve(context.cwd, keyFile))
      : await logInAtIssuer(context, target, isDevice)
    const path = loginPath(context.env.configHome, target.endpoint)
    const replaced = await withLock(path, () => {
      const before = readIfIntact(path)
      writePrivate(path, JSON.stringify(login))
      return before
    })
    if (replaced?.method === 'oidc') await revoke(context, replaced)
    const { output } = context
    await output.result({ endpoint: target.endpoint, method: login.method, identity }, () =>
      output.line(`Logged in to ${target.endpoint} as ${identity}.`),
    )
    if (context.env.token !== undefined) output.note('warning: KOBE_TOKEN is set, and takes precedence over the login')
    return undefined
  },
})

interface Accepted {
  readonly login: Login
  readonly identity: string
}

/**
 * Returns the identity as which the server knows the caller. `listPools` is called first to get an error for a refused
 * credential, because `getStatus` also answers anonymous callers.
 */
async function identityAt(api: KobeApi, signal: AbortSignal): Promise<string> {
  await api.call('listPools', {}, { signal })
  return (await api.call('getStatus', {}, { signal })).auth.sessions[0]?.identity ?? 'anonymous'
}

async function logInAtIssuer(context: CommandContext, target: ApiTarget, isDevice: boolean): Promise<Accepted> {
  const { discoverLogin, inBrowser, onDevice } = await import('./oidc-flows.ts')
  const offer = await discoverLogin(target, context.signal)
  // The old login is revoked before the new one begins. An issuer may revoke the whole grant, and the new login could share that grant.
  // A user who cancels the new login is therefore logged out.
  const path = loginPath(context.env.configHome, target.endpoint)
  if (readIfIntact(path)?.method === 'oidc') await logOut(context, path)
  const login: OidcLogin = await (isDevice ? onDevice : inBrowser)(context, offer)
  const fix = 'ask for a rule of an AccessPolicy that covers you'
  const credentials = { fix, authorize: async () => `Bearer ${login.idToken}` }
  return { login, identity: await identityAt(createApi({ ...target, credentials }), context.signal) }
}

async function logInByKey({ env, signal }: CommandContext, target: ApiTarget, keyFile?: string): Promise<Accepted> {
  const { audienceOf, findKeys } = await import('../../../client/login/ssh.ts')
  const audience = await audienceOf(target)
  const keys = await findKeys({ method: 'ssh', keyFile }, env)
  const refusals: string[] = []
  for (const fingerprint of new Set(keys.map((key) => key.fingerprint))) {
    const login: SshLogin = { method: 'ssh', fingerprint, keyFile, audience }
    try {
      const api = createApi({ ...target, credentials: sshCredentials(login, target, env) })
      return { login, identity: await identityAt(api, signal) }
    } catch (error) {
      if (!(error instanceof KobeError) || error.status !== 401) throw error
      refusals.push(error.why ?? error.message)
    }
  }
  throw new UserError(`${target.endpoint} accepts none of your SSH keys`, {
    why: refusals.join(' '),
    exitCode: EXIT.auth,
  })
}

export const logoutCommand = defineCommand({
  details: 'Removes the login of the endpoint, and asks the OIDC issuer to revoke its refresh token. Your leases stay.',
  examples: [['kobe logout', 'from the current endpoint']],
  async run(context) {
    const { output, env } = context
    const { endpoint } = (await context.api()).target
    const path = loginPath(env.configHome, endpoint)
    const loggedOut = existsSync(path)
    const revoked = loggedOut && (await logOut(context, path))
    return await output.result({ endpoint, loggedOut, revoked }, () =>
      output.line(loggedOut ? `Logged out of ${endpoint}.` : `You are not logged in to ${endpoint}.`),
    )
  },
})

/** Deletes the stored login, and returns true if its refresh token was revoked. */
async function logOut(context: CommandContext, path: string): Promise<boolean> {
  // The lock keeps a concurrent token renewal from writing the login file again after it is deleted.
  const login = await withLock(path, () => {
    const stored = readIfIntact(path)
    rmSync(path, { force: true })
    return stored
  })
  return login?.method === 'oidc' && (await revoke(context, login))
}

function readIfIntact(path: string): Login | undefined {
  try {
    return readLogin(path)
  } catch (error) {
    // An unreadable login file is treated as no login, so that it can still be removed or replaced.
    return ignoreError()(error)
  }
}

async function revoke({ output }: CommandContext, login: OidcLogin): Promise<boolean> {
  const { revokeLogin } = await import('../../../client/login/oidc.ts')
  return await revokeLogin(login).catch((error: unknown) => {
    if (!(error instanceof KobeError)) throw error
    output.note(`warning: ${login.issuer} did not revoke the refresh token (${error.why ?? error.message})`)
    return false
  })
}
