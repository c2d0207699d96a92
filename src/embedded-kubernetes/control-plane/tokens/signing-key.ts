/** Provides the key that signs ServiceAccount tokens. It is either supplied at startup, or generated and stored by the server. */
import { createPrivateKey, createPublicKey, generateKeyPairSync, hash, type KeyObject, randomUUID } from 'node:crypto'
import { formatTime, type WriteCore } from '../registry/core.ts'

export interface SigningKey {
  readonly algorithm: 'ES256' | 'RS256'
  /** The key ID (`kid`) in tokens and in the published key set. */
  readonly id: string
  readonly privateKey: KeyObject
  readonly publicKey: KeyObject
}

/** The resource name under which the generated key is stored. The API does not serve it, and no CRD can have this name. */
export const SIGNING_KEYS = 'internal/signing-keys'
const KEY = 'service-accounts'

/**
 * Returns a function that always yields the same key. `pem` is a PKCS #8 private key, EC P-256 or RSA. Without it, a key is generated on
 * first use and kept in the store, so that tokens survive a restart.
 */
export function createSigningKeys(core: WriteCore, pem: string | undefined): () => SigningKey {
  let key: SigningKey | undefined
  return () => (key ??= readKey(pem ?? storedKey(core) ?? newKey(core)))
}

function storedKey({ store }: WriteCore): string | undefined {
  const pem = store.get(SIGNING_KEYS, KEY)?.object['pem']
  return typeof pem === 'string' ? pem : undefined
}

function newKey({ store, now }: WriteCore): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const pem = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString()
  const metadata = { name: KEY, uid: randomUUID(), resourceVersion: '', creationTimestamp: formatTime(now()) }
  store.put(SIGNING_KEYS, KEY, { apiVersion: 'internal/v1', kind: 'SigningKey', metadata, pem }, undefined)
  return pem
}

/** @throws Error when the key is neither EC P-256 nor RSA */
function readKey(pem: string): SigningKey {
  const privateKey = createPrivateKey(pem)
  const publicKey = createPublicKey(privateKey)
  const der = publicKey.export({ type: 'spki', format: 'der' })
  const id = hash('sha256', der, 'base64url')
  return { algorithm: algorithmOf(privateKey), id, privateKey, publicKey }
}

function algorithmOf({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject): SigningKey['algorithm'] {
  if (asymmetricKeyType === 'rsa') return 'RS256'
  if (asymmetricKeyType === 'ec' && asymmetricKeyDetails?.namedCurve === 'prime256v1') return 'ES256'
  throw new Error('the key for tokens of ServiceAccounts must be EC P-256 or RSA')
}
