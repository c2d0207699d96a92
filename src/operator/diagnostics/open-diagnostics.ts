import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import type { Log } from '../../kube/log.ts'
import { type DiagnosticsArchive, openArchive } from './archive.ts'
import { directoryStorage } from './directory.ts'
import { type S3Location, s3Storage } from './s3.ts'
import { secretStorage } from './secrets.ts'

export interface DiagnosticsOptions {
  readonly client: KubeClient
  readonly namespace: string
  readonly diagnosticsS3?: S3Location
  /** The directory in which bundles are stored. Several replicas may share it. */
  readonly diagnosticsDir?: string
  readonly clock: Clock
  readonly log: Log
}

/** Stores diagnostics in S3 if configured, otherwise in the directory if configured, otherwise in Secrets. */
export async function openDiagnostics(options: DiagnosticsOptions): Promise<DiagnosticsArchive> {
  const { client, namespace, diagnosticsS3, diagnosticsDir } = options
  if (diagnosticsS3 !== undefined) return openArchive(await s3Storage(diagnosticsS3), options)
  const storage = diagnosticsDir === undefined ? secretStorage(client, namespace) : directoryStorage(diagnosticsDir)
  return openArchive(storage, options)
}
