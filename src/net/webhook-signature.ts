import { createHmac } from 'node:crypto'

/** Returns the signature headers of the Standard Webhooks specification, whose libraries a receiver can use. `keys` are in base64. */
export function signatureHeaders(
  keys: readonly string[],
  id: string,
  now: number,
  body: string,
): Record<string, string> {
  const timestamp = String(Math.floor(now / 1000))
  const sign = (key: string): string =>
    `v1,${createHmac('sha256', Buffer.from(key, 'base64')).update(`${id}.${timestamp}.${body}`).digest('base64')}`
  return { 'webhook-id': id, 'webhook-timestamp': timestamp, 'webhook-signature': keys.map(sign).join(' ') }
}
