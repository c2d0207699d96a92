/** The server's side of the signature. It shares no code with the client under test; `cs` is checked against it. */
import { createHmac } from 'node:crypto'

export const KEYS = { apiKey: 'cloud-API_key-1', secretKey: 'cloud-SECRET_key-1' }
const MAX_AHEAD_MS = 15 * 60_000

const encodeByte = (byte: number): string =>
  /[A-Za-z0-9.*_-]/.test(String.fromCharCode(byte))
    ? String.fromCharCode(byte)
    : `%${byte.toString(16).padStart(2, '0')}`

/** Checks the signature as CloudStack does with `enforce.post.requests.and.timestamps` enabled. */
export function isAuthentic(received: URLSearchParams, params: Readonly<Record<string, string>>): boolean {
  const names = [...received.keys()].filter((name) => name.toLowerCase() !== 'signature').sort()
  const pairs = names.map((name) => `${name}=${[...Buffer.from(received.get(name)!)].map(encodeByte).join('')}`)
  const expected = createHmac('sha1', KEYS.secretKey).update(pairs.join('&').toLowerCase()).digest('base64')
  const { apikey, signature, signatureversion, expires = '' } = params
  const aheadMs = /T\d\d:\d\d:\d\d(Z|[+-]\d{4})$/.test(expires) ? Date.parse(expires) - Date.now() : 0
  return (
    apikey === KEYS.apiKey &&
    signature === expected &&
    signatureversion === '3' &&
    aheadMs > 0 &&
    aheadMs <= MAX_AHEAD_MS
  )
}
