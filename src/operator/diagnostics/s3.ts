/** Stores diagnostics bundles in an S3 bucket. The metadata is part of each key, so one listing is enough to prune. */
import { Readable } from 'node:stream'
import type { _Object, S3 } from '@aws-sdk/client-s3'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { StoredDiagnostics } from '../../http/deps.ts'
import { awsRequestHandler } from '../../net/aws.ts'
import type { BundleEntry, BundleStorage } from './archive.ts'

export interface S3Location {
  readonly bucket: string
  /** The prefix of all keys. It is either empty or ends with a slash. */
  readonly prefix: string
  readonly region: string
  /** The URL of an S3-compatible store. Default: AWS. */
  readonly endpoint?: string
}

/** Matches a bundle's key, `<id>/<capturedAt>-<keptUntil>-<state>.json`. Other objects under the prefix are never deleted. */
const KEY = /^[0-9a-f]{40}\/(\d+)-(\d+)-(complete|truncated)\.json$/

/**
 * Opens the bucket as bundle storage. Credentials come from the AWS SDK's default chain: environment variables, a web
 * identity, or the role of the pod or machine.
 */
export async function s3Storage(location: S3Location): Promise<BundleStorage> {
  // The AWS SDK is imported only when it is needed, because it is slow to load.
  const sdk = await import('@aws-sdk/client-s3')
  const { bucket: Bucket, prefix, region, endpoint } = location
  const client = new sdk.S3({
    ...omitUndefined({ region, endpoint }),
    forcePathStyle: endpoint !== undefined,
    // Many compatible stores reject the SDK's optional checksums, while AWS demands one in a bucket with Object Lock.
    ...(endpoint !== undefined && { requestChecksumCalculation: 'WHEN_REQUIRED' }),
    requestHandler: awsRequestHandler('storage'),
  })
  const list = async (Prefix: string) => {
    const objects: _Object[] = []
    for await (const page of sdk.paginateListObjectsV2({ client }, { Bucket, Prefix }))
      objects.push(...(page.Contents ?? []))
    return objects.flatMap((object) => bundleOf(client, location, object) ?? [])
  }
  return {
    maxBytes: Number.POSITIVE_INFINITY,
    async put(id, { capturedAt, keptUntil, complete }, Body) {
      const Key = `${prefix}${id}/${capturedAt}-${keptUntil}-${complete ? 'complete' : 'truncated'}.json`
      await client.putObject({ Bucket, Key, Body, ContentType: 'application/json' })
    },
    // A new leader may have captured the bundle again. Keys sort by time, so the last one is the newest.
    get: async (id) => (await list(`${prefix}${id}/`)).at(-1),
    list: () => list(prefix),
  }
}

function bundleOf(
  client: S3,
  { bucket: Bucket, prefix }: S3Location,
  { Key = '', Size = 0 }: _Object,
): (BundleEntry & StoredDiagnostics) | undefined {
  const match = KEY.exec(Key.slice(prefix.length))
  if (match === null) return undefined
  return {
    capturedAt: Number(match[1]),
    keptUntil: Number(match[2]),
    complete: match[3] === 'complete',
    bytes: Size,
    storedBytes: Size,
    async open() {
      const { Body } = await client.getObject({ Bucket, Key })
      if (Body === undefined) throw new Error(`s3://${Bucket}/${Key} came without a body`)
      // Read the whole body now, because a slow client download would hit the socket timeout.
      return Readable.from([await Body.transformToByteArray()])
    },
    async remove() {
      await client.deleteObject({ Bucket, Key })
    },
  }
}
