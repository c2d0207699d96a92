/** Stores each diagnostics bundle, compressed, in a Secret. Secrets live in etcd and in every replica's cache, so the limits are low. */
import { Readable } from 'node:stream'
import { promisify } from 'node:util'
import { gunzip, gzip } from 'node:zlib'
import { SECRETS, type Secret } from '../../api/builtin/core.ts'
import { Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { deleteExact } from '../../kube/delete-exact.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { encodeSecretData, secretText } from '../../kube/secret-data.ts'
import type { BundleEntry, BundleMeta, BundleStorage } from './archive.ts'

const TYPE = 'kobe.kunobi.ninja/diagnostics'
const BUNDLE_KEY = 'bundle.json.gz'
const META_KEY = 'meta.json'
/** The size limit of a compressed bundle. Kubernetes limits a Secret to 1 MiB. */
const MAX_BUNDLE_BYTES = 1_000_000

export function secretStorage(client: KubeClient, namespace: string, maxBytes = 16 * 2 ** 20): BundleStorage {
  const ref = (id: string) => ({ namespace, name: `kobe-diagnostics-${id}` })
  return {
    maxBytes,
    async put(id, meta, json) {
      const packed = await promisify(gzip)(json)
      if (packed.length > MAX_BUNDLE_BYTES) {
        throw new Error(
          `the bundle is ${packed.length} bytes compressed, and a Secret holds ${MAX_BUNDLE_BYTES}; lower spec.diagnostics.logLines, or store diagnostics in S3 (KOBE_DIAGNOSTICS_S3_URL)`,
        )
      }
      const metadata = { ...ref(id), labels: { [Label.managedBy]: OPERATOR_NAME } }
      const data = encodeSecretData({ [META_KEY]: JSON.stringify(meta), [BUNDLE_KEY]: packed })
      const body = { apiVersion: 'v1', kind: 'Secret', metadata, type: TYPE, data }
      await client.patch(SECRETS, ref(id), { type: 'apply', body }, { force: true })
    },
    async get(id) {
      const secret = await getIfPresent(client, SECRETS, ref(id))
      if (secret === undefined) return undefined
      return { ...metaOf(secret), open: async () => Readable.from(await promisify(gunzip)(packedOf(secret))) }
    },
    async list() {
      const { items } = await client.list(SECRETS, { namespace, fieldSelector: `type=${TYPE}` })
      return items.map((secret) => entryOf(client, secret))
    },
  }
}

/** Returns a bundle's metadata. A Secret that lacks the metadata key counts as expired, so it is pruned. */
const metaOf = (secret: Secret): BundleMeta => JSON.parse(secretText(secret, META_KEY) ?? '{"keptUntil":0}')
const packedOf = ({ data }: Secret): Buffer => Buffer.from(data?.[BUNDLE_KEY] ?? '', 'base64')

const entryOf = (client: KubeClient, secret: Secret): BundleEntry => ({
  ...metaOf(secret),
  storedBytes: packedOf(secret).length,
  remove: () => deleteExact(client, SECRETS, refOf(secret), secret.metadata.uid),
})
