/**
 * Creates and verifies the `Authorization: SSH-Signature` header. The signature is made with an Ed25519 key, in
 * OpenSSH's SSHSIG format, which `ssh-keygen -Y sign` writes too.
 */
import { createHash, createPublicKey, verify } from 'node:crypto'

export const ED25519 = 'ssh-ed25519'
const MAGIC = Buffer.from('SSHSIG')
const VERSION = Buffer.from([0, 0, 0, 1])
const HASHES = ['sha512', 'sha256']
const KEY_BYTES = 32

export interface SignedRequest {
  /** Whom the signature is meant for. It is signed as the SSHSIG namespace. */
  readonly audience: string
  /** The time of signing, in seconds since the epoch. */
  readonly timestamp: string
  readonly nonce: string
  readonly method: string
  /** The path of the request, including its query string. */
  readonly path: string
  readonly body?: Buffer | undefined
}

export type SignatureHeader = Readonly<Record<'fingerprint' | 'timestamp' | 'nonce' | 'signature', string>>

/** Encodes the parts in SSH's wire format, in which each part is preceded by its 32-bit length. */
const encode = (...parts: readonly (Buffer | string)[]): Buffer =>
  Buffer.concat(
    parts.flatMap((part) => {
      const length = Buffer.alloc(4)
      length.writeUInt32BE(Buffer.byteLength(part))
      return [length, Buffer.from(part)]
    }),
  )

/** Returns the fingerprint of a public key in SSH's wire format, as `ssh-keygen -l` prints it. */
export const fingerprintOf = (key: Buffer): string =>
  `SHA256:${createHash('sha256').update(key).digest('base64').replace(/=+$/, '')}`

export const isEd25519 = (key: Buffer): boolean => key.equals(encode(ED25519, key.subarray(-KEY_BYTES)))

/** Returns the bytes that the key signs. */
export function dataToSign(request: SignedRequest, hash = 'sha512'): Buffer {
  const { audience, timestamp, nonce, method, path, body } = request
  const digest = body?.length ? createHash('sha256').update(body).digest('hex') : ''
  const message = `${timestamp}\n${nonce}\n${method} ${path}\n${digest}`
  return Buffer.concat([MAGIC, encode(audience, '', hash, createHash(hash).update(message).digest())])
}

const envelope = (key: Buffer, audience: string, hash: string, signature: Buffer): Buffer =>
  Buffer.concat([MAGIC, VERSION, encode(key, audience, '', hash, encode(ED25519, signature))])

/** Returns the value of the Authorization header. `signature` is the raw Ed25519 signature of the bytes from `dataToSign`. */
export function formatSignature({ audience, timestamp, nonce }: SignedRequest, key: Buffer, signature: Buffer): string {
  const encoded = envelope(key, audience, 'sha512', signature).toString('base64')
  return `SSH-Signature fingerprint="${fingerprintOf(key)}",timestamp="${timestamp}",nonce="${nonce}",signature="${encoded}"`
}

export const isSignatureScheme = (authorization: string): boolean => /^ssh-signature /i.test(authorization)

/** Parses the Authorization header, or returns undefined if a parameter is missing or malformed. */
export function parseSignature(authorization: string): SignatureHeader | undefined {
  const read = (name: string, value: string) => new RegExp(`[ ,]${name}="(${value})"`).exec(authorization)?.[1]
  const fingerprint = read('fingerprint', 'SHA256:[\\w+/]{43}')
  const timestamp = read('timestamp', '\\d{1,12}')
  const nonce = read('nonce', '[^"]{1,256}')
  const signature = read('signature', '[\\w+/=]{1,1024}')
  return fingerprint && timestamp && nonce && signature ? { fingerprint, timestamp, nonce, signature } : undefined
}

/**
 * Reports whether `encoded` is the key's signature of the request. The SSHSIG envelope is rebuilt and compared instead
 * of parsed, because everything in it but the raw signature is known.
 */
export function isSignedBy(key: Buffer, request: SignedRequest, encoded: string): boolean {
  const sent = Buffer.from(encoded, 'base64')
  const signature = sent.subarray(-2 * KEY_BYTES)
  const hash = HASHES.find((one) => sent.equals(envelope(key, request.audience, one, signature)))
  if (hash === undefined) return false
  const jwk = { kty: 'OKP', crv: 'Ed25519', x: key.subarray(-KEY_BYTES).toString('base64url') }
  return verify(null, dataToSign(request, hash), createPublicKey({ key: jwk, format: 'jwk' }), signature)
}
