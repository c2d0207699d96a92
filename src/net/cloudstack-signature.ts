/** Signs CloudStack requests. The signature is the HMAC-SHA1 of the sorted, encoded and lower-cased parameters. */
import { createHmac } from 'node:crypto'

/** Returns the signature in base64. Parameter names are sorted before they are lower-cased, and only the values are URL-encoded. */
export function cloudStackSignature(params: Iterable<readonly [string, string]>, secretKey: string): string {
  const text = [...params]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => `${name}=${javaEncode(value)}`)
    .join('&')
  return createHmac('sha1', secretKey).update(text.toLowerCase()).digest('base64')
}

/** Encodes a value for CloudStack, whose Java URLEncoder escapes five more characters than `encodeURIComponent` does. */
const javaEncode = (value: string): string =>
  encodeURIComponent(value.toWellFormed()).replace(/[!'()~]/g, (char) => `%${char.charCodeAt(0).toString(16)}`)

/** Formats a time as CloudStack expects it, such as `2030-01-02T03:04:05+0000`. */
export const cloudStackTime = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19)}+0000`
