/** Keys and signatures from OpenSSH's own `ssh-keygen`, so that Kobe's format is not checked against itself. */
import { hash, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { opensshProgram } from '../../scripts/assets/openssh.ts'
import { ok } from './run.ts'

const KEYGEN = opensshProgram('ssh-keygen')!

export interface TestKey {
  readonly path: string
  readonly publicKey: string
  readonly fingerprint: string
}

export async function createSshKey(path: string, comment: string, ...flags: string[]): Promise<TestKey> {
  await ok(KEYGEN, ['-q', '-t', 'ed25519', '-N', '', '-C', comment, '-f', path, ...flags])
  const fingerprint = (await ok(KEYGEN, ['-l', '-f', `${path}.pub`])).split(' ')[1]!
  return { path, fingerprint, publicKey: readFileSync(`${path}.pub`, 'utf8').trim() }
}

interface Signed {
  readonly body?: string
  readonly audience?: string
  readonly ageSeconds?: number
}

/** Returns the `Authorization` header for a request such as `GET /v1/pools`. */
export async function signWith(key: TestKey, request: string, { body, audience, ageSeconds = 0 }: Signed = {}) {
  const [timestamp, nonce] = [Math.floor(Date.now() / 1000) - ageSeconds, randomUUID()]
  const input = [timestamp, nonce, request, body ? hash('sha256', body) : ''].join('\n')
  const args = ['-Y', 'sign', '-n', audience ?? 'kobe-system', '-f', key.path]
  const armored = await ok(KEYGEN, args, { input, env: { SSH_AUTH_SOCK: '' } })
  const signature = armored.replace(/-----[\w ]+-----|\s/g, '')
  return `SSH-Signature fingerprint="${key.fingerprint}",timestamp="${timestamp}",nonce="${nonce}",signature="${signature}"`
}
