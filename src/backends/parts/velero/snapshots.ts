/**
 * Saves, restores and removes a snapshot with Velero. Each function is called repeatedly until it is done, and keeps no
 * state in memory between calls.
 */
import { NAMESPACES } from '../../../api/builtin/core.ts'
import { PODS } from '../../../api/builtin/pod.ts'
import { DNS_LABEL } from '../../../api/field.ts'
import { Annotation, Label } from '../../../api/v1alpha1/labels.ts'
import type { CopyState, SnapshotRef } from '../../backend.ts'
import { checkBucket, removeFiles } from './bucket.ts'
import { apply, helperMetadata, prepareGolden, prepareRestore, removeHelper } from './guest.ts'
import { findPlace, wrongNamespace } from './location.ts'
import { BACKUPS, RESTORES, SnapshotError, type VeleroHost } from './model.ts'
import { createRecord, deleteRecord, readRecord, recordRef, type SnapshotRecord } from './record.ts'
import { backupName, backupSpec, GUEST_NAMESPACE, restoreSpec } from './requests.ts'
import { advance, copying, type Run } from './run.ts'
import { plantSeed, plantTokens, readSeed } from './seed.ts'

export async function save(run: Run, secrets: readonly string[]): Promise<CopyState> {
  const { host, snapshot, flavour } = run
  const { place } = (await readRecord(host, snapshot)) ?? (await begin(run, secrets))
  const name = backupName(snapshot)
  const results = `backups/${name}/${name}-results.gz`
  return await advance(run, { place, type: BACKUPS, name, spec: backupSpec(snapshot, flavour), results })
}

async function begin({ host, snapshot, guest }: Run, secrets: readonly string[]): Promise<SnapshotRecord> {
  if (!new RegExp(DNS_LABEL).test(snapshot.settings.goldenPrefix))
    throw new SnapshotError('spec.snapshot.goldenPrefix must consist of lower case letters, digits and inner dashes')
  const place = await findPlace(host, snapshot)
  // The bucket is checked before the snapshot's record is created. With a record, deleting the golden member needs the
  // bucket, so that member would count against the pool's limit until the bucket can be reached.
  await checkBucket(host, place)
  await prepareGolden(guest)
  const record = { place, seed: await readSeed(guest, secrets) }
  await createRecord(host, snapshot, record)
  return record
}

export async function whyUnusable(host: VeleroHost, snapshot: SnapshotRef): Promise<string | undefined> {
  const misplaced = wrongNamespace(host, snapshot)
  if (misplaced !== undefined) return misplaced
  try {
    await checkBucket(host, await findPlace(host, snapshot))
    return undefined
  } catch (error) {
    if (error instanceof SnapshotError) return error.message
    throw error
  }
}

export async function restore(run: Run): Promise<CopyState> {
  const { member, snapshot, guest } = run
  const system = { name: GUEST_NAMESPACE }
  // This annotation on `kube-system` shows that the restore is done. The Restore object cannot show that, because it is
  // deleted with Velero's CRDs.
  if ((await guest.get(NAMESPACES, system)).metadata.annotations?.[Annotation.restoredFrom] !== snapshot.uid) {
    const state = await load(run)
    if (state.state !== 'Done') return state
    const body = { metadata: { annotations: { [Annotation.restoredFrom]: snapshot.uid } } }
    await guest.patch(NAMESPACES, system, { type: 'merge', body })
  }
  const isClean = await removeHelper(guest, member.name)
  return isClean ? { state: 'Done', message: 'restored' } : copying("removing Velero's CRDs from the member")
}

async function load(run: Run): Promise<CopyState> {
  const { host, snapshot, flavour, guest } = run
  const record = await readRecord(host, snapshot)
  if (record === undefined) throw new SnapshotError(`its Secret ${describeRecord(host, snapshot)} is gone`)
  const { place, seed } = record
  const { name } = run.member
  const backup = { metadata: helperMetadata(backupName(snapshot)), spec: backupSpec(snapshot, flavour) }
  const state = await advance(run, {
    place,
    type: RESTORES,
    name,
    spec: restoreSpec(snapshot, flavour),
    results: `restores/${name}/restore-${name}-results.gz`,
    async beforePod() {
      await prepareRestore(guest, host.image)
      await plantSeed(guest, seed)
    },
    // Kobe creates the Backup object itself, because Velero would discover the backup in the bucket only after a minute.
    beforeLocation: () => apply(guest, BACKUPS, { ...backup, status: { phase: 'Completed' } }),
  })
  if (state.state !== 'Done') return state
  await plantTokens(guest, seed)
  await removeFiles(host, place, `restores/${name}/`)
  return state
}

function describeRecord(host: VeleroHost, snapshot: SnapshotRef): string {
  const { namespace, name } = recordRef(host, snapshot)
  return `${namespace}/${name}`
}

/** Deletes a snapshot's files and then its record. Returns descriptions of the Velero pods that it still has to wait for. */
export async function remove(host: VeleroHost, snapshot: SnapshotRef): Promise<string[]> {
  const record = await readRecord(host, snapshot)
  if (record === undefined) return []
  const { namespace, client } = host
  // The deletion waits for running Velero pods, because a restore writes its results into the snapshot's folder.
  const { items } = await client.list(PODS, { namespace, labelSelector: `${Label.snapshot}=${snapshot.uid}` })
  const running = items.filter(({ status }) => status?.phase !== 'Failed' && status?.phase !== 'Succeeded')
  if (running.length > 0) return running.map(({ metadata }) => `${PODS.kind} ${namespace}/${metadata.name}`)
  try {
    await removeFiles(host, record.place)
  } catch (cause) {
    if (!(cause instanceof SnapshotError)) throw cause
    const giveUp = `To leave the folder ${record.place.objectStorage.prefix} behind, delete Secret ${describeRecord(host, snapshot)}`
    throw new SnapshotError(`the backup cannot be deleted: ${cause.message}. ${giveUp}`, { cause })
  }
  await deleteRecord(host, snapshot)
  return []
}
