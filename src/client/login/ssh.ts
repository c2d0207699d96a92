/** Signs requests with an Ed25519 key of the SSH agent, or of a file without a passphrase. */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import type { ParsedKey } from 'ssh2'
import { errorMessage } from '../../base/error-message.ts'
import type { Environment } from '../../config.ts'
import { shownPath } from '../../net/shown-path.ts'
import { dataToSign, ED25519, fingerprintOf, formatSignature } from '../../net/ssh-signature.ts'
import { createApi } from '../api.ts'
import type { KobeError } from '../errors.ts'
import { contentOf } from '../save-file.ts'
import type { ApiTarget, Credentials } from '../transport.ts'
import { notLoggedIn, type SshLogin } from './logins.ts'

/** The timeout is long, because an SSH agent may ask its user to confirm each signature. */
const AGENT_TIMEOUT_MS = 60_000
const ADD_A_KEY = 'add an Ed25519 key to your agent with `ssh-add`, or create one with `ssh-keygen -t ed25519`'

export interface SshKey {
  readonly fingerprint: string
  readonly publicKey: Buffer
  sign(data: Buffer): Promise<Buffer>
}

const ssh2 = async () => (await import('ssh2')).default

export async function createSigner(
  login: SshLogin,
  target: ApiTarget,
  env: Environment,
): Promise<Credentials['authorize']> {
  const [key] = await findKeys(login, env)
  let { audience } = login
  return async ({ method, path, body }) => {
    audience ??= await audienceOf(target)
    const timestamp = String(Math.floor(Date.now() / 1000))
    const request = { audience, timestamp, nonce: randomUUID(), method, path, body }
    return formatSignature(request, key.publicKey, await key.sign(dataToSign(request)))
  }
}

/**
 * Asks the server which audience SSH signatures must name. `target` must have no credentials, because signing this
 * request would itself need the audience.
 */
export async function audienceOf(target: ApiTarget): Promise<string> {
  const { auth } = await createApi(target).call('getStatus', {})
  const audience = auth.methods.find(({ type }) => type === 'ssh')?.audience
  if (audience !== undefined) return audience
  throw notLoggedIn(`${target.endpoint} accepts no SSH keys`, undefined, 'ask for an AccessPolicy with `auth.ssh`')
}

/**
 * Returns the SSH keys that match the login, with the agent's keys first.
 * @throws KobeError if no key matches. The error lists why the file and the agent could not be used.
 */
export async function findKeys({ fingerprint, keyFile }: SshLogin, env: Environment): Promise<[SshKey, ...SshKey[]]> {
  const problems: string[] = []
  const noting = (error: unknown): never[] => {
    problems.push(errorMessage(error))
    return []
  }
  const path = keyFile ?? join(env.home, '.ssh', 'id_ed25519')
  const inFile = await keyOfFile(path).then((key) => [key], noting)
  // A key file with a passphrase cannot be read, so the key is looked up in the agent by the fingerprint of its .pub file.
  const wanted = fingerprint ?? (keyFile && (inFile[0]?.fingerprint ?? (await publicHalfOf(keyFile))))
  const inAgent = await keysOfAgent(env.sshAgent).catch(noting)
  const [first, ...others] = [...inAgent, ...inFile].filter((key) => wanted === undefined || key.fingerprint === wanted)
  if (first !== undefined) return [first, ...others]
  throw noKey(wanted ? `the SSH key ${wanted} is not at hand` : 'there is no SSH key to sign with', problems.join('; '))
}

const noKey = (message: string, why: string): KobeError => notLoggedIn(message, why, ADD_A_KEY)

const keyOf = (parsed: ParsedKey, sign: SshKey['sign']): SshKey => {
  const publicKey = parsed.getPublicSSH()
  return { publicKey, fingerprint: fingerprintOf(publicKey), sign }
}

async function keyOfFile(path: string): Promise<SshKey> {
  const content = contentOf(path)
  if (content === undefined) throw new Error(`there is no file ${shownPath(path)}`)
  const parsed = (await ssh2()).utils.parseKey(content)
  if (parsed instanceof Error || parsed.type !== ED25519 || !parsed.isPrivateKey())
    throw new Error(`${path} has a passphrase, or is not a private Ed25519 key`)
  return keyOf(parsed, async (data) => parsed.sign(data))
}

/** Returns the fingerprint in a key's .pub file. If that file is missing or invalid, returns '', which matches no key. */
async function publicHalfOf(path: string): Promise<string> {
  const parsed = (await ssh2()).utils.parseKey(contentOf(path.replace(/(\.pub)?$/, '.pub')) ?? '')
  if (!(parsed instanceof Error) && parsed.type !== ED25519)
    throw noKey(`${path} is a key of type ${parsed.type}`, 'Kobe accepts only Ed25519 keys')
  return parsed instanceof Error ? '' : fingerprintOf(parsed.getPublicSSH())
}

async function keysOfAgent(socket: string | undefined): Promise<SshKey[]> {
  if (socket === undefined) throw new Error('no SSH agent runs (SSH_AUTH_SOCK is not set)')
  const agent = new (await ssh2()).OpenSSHAgent(socket)
  const ask = <T>(send: (done: (error?: Error | null, value?: T) => void) => void) =>
    new Promise<T>((resolve, reject) => {
      const fail = (why: string) => reject(noKey(`the SSH agent at ${socket} does not sign`, why))
      const timer = setTimeout(fail, AGENT_TIMEOUT_MS, `no answer within ${AGENT_TIMEOUT_MS / 1000} s`)
      send((error, value) => {
        clearTimeout(timer)
        if (value === undefined) fail(errorMessage(error))
        else resolve(value)
      })
    })
  const keys = (await ask<unknown[]>((done) => agent.getIdentities(done))) as ParsedKey[]
  return keys
    .filter(({ type }) => type === ED25519)
    .map((key) => keyOf(key, (data) => ask((done) => agent.sign(key, data, {}, done))))
}
