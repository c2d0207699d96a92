/** Creates and deletes the Jobs that Kobe runs on nodes. */
import { JOBS, type Job } from '../api/builtin/batch.ts'
import { PODS } from '../api/builtin/pod.ts'
import type { Draft } from '../api/resource.ts'
import type { KubeClient, ObjectRef } from './client/client.ts'
import { deleteExact } from './delete-exact.ts'
import { createIfMissing } from './get-if-present.ts'

/**
 * Creates a Job, after creating its pod in a dry run. Pod Security and most policy engines accept a Job and only deny
 * its pods later, so the dry run reveals their reason at once.
 */
export async function createJob(client: KubeClient, job: Draft<Job>, { dryRun = false } = {}): Promise<void> {
  const { metadata, spec = { containers: [] } } = job.spec?.template ?? {}
  await client.create(PODS, { metadata: { ...job.metadata, ...metadata }, spec }, { dryRun: true })
  await (dryRun ? client.create(JOBS, job, { dryRun }) : createIfMissing(client, JOBS, job))
}

export const deleteJob = (client: KubeClient, { metadata }: { metadata: ObjectRef & { uid: string } }): Promise<void> =>
  deleteExact(client, JOBS, metadata, metadata.uid)
