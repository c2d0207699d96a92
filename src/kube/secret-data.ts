/** Encodes and decodes the base64 values in a Secret's `data`. */
import type { Secret } from '../api/builtin/core.ts'

/** Returns the decoded value of a key, or undefined if the Secret or the key is missing, or the value is empty. */
export function secretText(secret: Pick<Secret, 'data'> | undefined, key: string): string | undefined {
  const encoded = secret?.data?.[key]
  return encoded ? Buffer.from(encoded, 'base64').toString('utf8') : undefined
}

export const encodeSecretData = (values: Readonly<Record<string, string | Buffer>>): Record<string, string> =>
  Object.fromEntries(Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString('base64')]))
