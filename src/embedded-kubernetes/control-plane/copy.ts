/**
 * Makes and loads copies of a control plane's objects. A copy leaves out the key that signs tokens, the tokens in
 * ServiceAccount token Secrets, the root CA, and the certificates in CertificateSigningRequests. The server that loads
 * the copy has its own signing key and CA.
 */
import { randomUUID } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { isRecord } from '../../base/is-record.ts'
import { parseJson } from '../../base/parse-json.ts'
import { badRequest, internalError, methodNotAllowed } from './errors.ts'
import type { Answer } from './handlers/api-request.ts'
import { readBody } from './handlers/read-body.ts'
import { AUTHORITIES, ROOT_CA } from './registry/names.ts'
import { formatCopy, parseCopy } from './store/copy-format.ts'
import type { Entry } from './store/entry.ts'
import { objectText } from './store/object-text.ts'
import type { StoreContent } from './store/persistence.ts'
import type { Store } from './store/store.ts'
import { SIGNING_KEYS } from './tokens/signing-key.ts'
import { isTokenSecret } from './tokens/token-secret.ts'

/** Answers `POST /copy`. With `{"secrets": ["namespace/name"]}`, all other Secrets are left out. */
export async function answerCopy(store: Store, http: IncomingMessage): Promise<Answer> {
  if (http.method !== 'POST') throw methodNotAllowed()
  const body = parseJson((await readBody(http)).toString())
  const secrets = isRecord(body) ? body['secrets'] : null
  if (secrets !== undefined && !Array.isArray(secrets))
    throw badRequest('the body must be an object, and its optional field secrets a list')
  return { status: 200, contentType: 'text/plain', body: formatCopy(contentOf(store, secrets && new Set(secrets))) }
}

/**
 * Returns the objects to copy. If `secrets` is given, only the Secrets that it lists are included. The function is
 * synchronous, so the copy has exactly the writes up to one revision.
 */
export function contentOf(store: Store, secrets?: ReadonlySet<unknown>): StoreContent {
  const [damaged] = store.damaged.list()
  if (damaged !== undefined)
    throw internalError(`${damaged.resource} ${damaged.key} is damaged and cannot be copied; recreate or delete it`)
  const isLeftOut = (resource: string, key: string): boolean =>
    resource === SIGNING_KEYS ||
    (resource === 'configmaps' &&
      (key.endsWith(`/${ROOT_CA}`) || key === `${AUTHORITIES.namespace}/${AUTHORITIES.name}`)) ||
    (resource === 'secrets' && secrets?.has(key) === false)
  const rows = [...store.resources()]
    .sort()
    .flatMap((resource) =>
      [...store.collection(resource).entries()]
        .filter(({ key }) => !isLeftOut(resource, key))
        .map((entry) => ({ resource, key: entry.key, revision: entry.revision, text: anonymous(resource, entry) })),
    )
  return { rows, revision: store.revision }
}

function anonymous(resource: string, entry: Entry): string {
  if (resource === 'secrets' && isTokenSecret(entry)) return without(entry, 'data', ['token', 'ca.crt'])
  const isRequest = resource === 'certificatesigningrequests.certificates.k8s.io'
  return isRequest ? without(entry, 'status', ['certificate']) : entry.text
}

function without(entry: Entry, field: string, keys: readonly string[]): string {
  const object = entry.copy()
  const part = object[field]
  if (isRecord(part)) for (const key of keys) delete part[key]
  // This annotation repeats what kubectl applied. If that was an export of the object, it contains the removed credentials too.
  const { annotations }: { annotations?: Record<string, string> } = object.metadata
  delete annotations?.['kubectl.kubernetes.io/last-applied-configuration']
  return objectText(object)
}

/**
 * Parses a copy and gives it a new cluster ID.
 * @throws StoreError `Corrupt` if the copy is malformed.
 */
export const loadCopy = (copy: Buffer): StoreContent => withNewId(parseCopy(copy))

/**
 * Gives the namespace `kube-system` a new UID, also in references to it, because tools use that UID as the cluster's
 * ID. All other UIDs are kept.
 */
export function withNewId({ rows, revision }: StoreContent): StoreContent {
  const system = rows.find(({ resource, key }) => resource === 'namespaces' && key === 'kube-system')
  if (system === undefined) return { rows, revision }
  const before = `"uid":"${JSON.parse(system.text).metadata.uid}"`
  const after = `"uid":"${randomUUID()}"`
  return { rows: rows.map((row) => ({ ...row, text: row.text.replaceAll(before, after) })), revision }
}
