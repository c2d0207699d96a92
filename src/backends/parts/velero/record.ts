/**
 * Manages a snapshot's record, a Secret on the host that says where the snapshot is stored. The record is created
 * before anything is written to the bucket and deleted last, so that Kobe can find the snapshot's files. It is in
 * Velero's namespace, where the author of a pool cannot point it at another server.
 */
import { gunzipSync, gzipSync } from 'node:zlib'
import { SECRETS } from '../../../api/builtin/core.ts'
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import { getIfPresent, ignoreNotFound } from '../../../kube/get-if-present.ts'
import { encodeSecretData } from '../../../kube/secret-data.ts'
import type { SnapshotRef } from '../../backend.ts'
import type { Place } from './location.ts'
import { SnapshotError, type VeleroHost } from './model.ts'
import type { Seed } from './seed.ts'

export interface SnapshotRecord {
  readonly place: Place
  readonly seed: Seed
}

const KEY = 'snapshot.json.gz'
const MAX_SECRET_BYTES = 1 << 20

export const recordRef = ({ namespace }: VeleroHost, { uid }: SnapshotRef): { namespace: string; name: string } => ({
  namespace,
  name: `kobe-snapshot-${uid}`,
})

export async function readRecord(host: VeleroHost, snapshot: SnapshotRef): Promise<SnapshotRecord | undefined> {
  const secret = await getIfPresent(host.client, SECRETS, recordRef(host, snapshot))
  return secret && JSON.parse(gunzipSync(Buffer.from(secret.data?.[KEY] ?? '', 'base64')).toString())
}

/**
 * Creates the immutable Secret that records a snapshot.
 * @throws SnapshotError if the record does not fit into a Secret.
 */
export async function createRecord(host: VeleroHost, snapshot: SnapshotRef, record: SnapshotRecord): Promise<void> {
  const content = gzipSync(JSON.stringify(record))
  if (content.length > MAX_SECRET_BYTES)
    throw new SnapshotError(
      'the Secrets that its manifests declare exceed 1 MiB when compressed. Move some to a bootstrap with everyMember',
    )
  const labels = { [Label.managedBy]: OPERATOR_NAME, [Label.instance]: snapshot.name, [Label.snapshot]: snapshot.uid }
  const metadata = { ...recordRef(host, snapshot), labels }
  await host.client.create(SECRETS, { metadata, immutable: true, data: encodeSecretData({ [KEY]: content }) })
}

export async function deleteRecord(host: VeleroHost, snapshot: SnapshotRef): Promise<void> {
  await ignoreNotFound(host.client.delete(SECRETS, recordRef(host, snapshot)))
}
