/** CloudStack's request signature: HMAC-SHA1 of the sorted, encoded and lower-cased parameters. */
import { createHmac } from 'node:crypto'

/** Names are sorted as sent, upper case first, and are not encoded. */
export function cloudStackSignature(params: Iterable<readonly [string, string]>, secretKey: string): string {
  const text = [...params]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => `${name}=${javaEncode(value)}`)
    .join('&')
  return createHmac('sha1', secretKey).update(text.toLowerCase()).digest('base64')
}

/** Java's URLEncoder escapes five characters more than JavaScript does. */
const javaEncode = (value: string): string =>
  encodeURIComponent(value.toWellFormed()).replace(/[!'()~]/g, (char) => `%${char.charCodeAt(0).toString(16)}`)

/** Such as `2030-01-02T03:04:05+0000`. */
export const cloudStackTime = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19)}+0000`
