import { gunzipSync } from 'node:zlib'
import type { S3 } from '@aws-sdk/client-s3'
import { errorMessage } from '../../../base/error-message.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { awsRequestHandler } from '../../../net/aws.ts'
import { type Place, readSecretKey } from './location.ts'
import { SnapshotError, type VeleroHost } from './model.ts'

interface Keys {
  readonly accessKeyId: string
  readonly secretAccessKey: string
  readonly sessionToken?: string
}

/** Reads one profile of a file in the format of `~/.aws/credentials` or `~/.aws/config`. */
function parseKeys(text: string, profile: string): Keys | undefined {
  const section = text.split(/^\s*\[(?:profile\s+)?/m).find((part) => part.startsWith(`${profile}]`)) ?? ''
  const value = (name: string) => new RegExp(`^\\s*aws_${name}\\s*[=:]\\s*"?([^\\s"]+)`, 'mi').exec(section)?.[1]
  const accessKeyId = value('access_key_id')
  const secretAccessKey = value('secret_access_key')
  if (accessKeyId === undefined || secretAccessKey === undefined) return undefined
  return omitUndefined({ accessKeyId, secretAccessKey, sessionToken: value('session_token') })
}

/**
 * Reads the bucket's access keys from the storage location's credential Secret.
 * @throws SnapshotError if the Secret has no keys for the configured profile.
 */
export async function readKeys(host: VeleroHost, { credential, config }: Place): Promise<Keys> {
  const profile = config['profile'] || 'default'
  const keys = parseKeys(await readSecretKey(host, credential), profile)
  if (keys !== undefined) return keys
  throw new SnapshotError(
    `Secret ${host.namespace}/${credential.name} needs aws_access_key_id and aws_secret_access_key under [${profile}]; roles of pods or machines are not used`,
  )
}

async function withS3<T>(host: VeleroHost, place: Place, use: (s3: S3) => Promise<T>): Promise<T> {
  const { config, objectStorage } = place
  const credentials = await readKeys(host, place)
  // The AWS SDK is imported on demand, because it is slow to load.
  const sdk = await import('@aws-sdk/client-s3')
  const { caCert, bucket } = objectStorage
  const extraCa = Buffer.from(caCert ?? '', 'base64').toString()
  const skipVerification = config['insecureSkipTLSVerify'] === 'true'
  const s3 = new sdk.S3({
    ...omitUndefined({ credentials, endpoint: config['s3Url'] || undefined }),
    region: config['region'] || 'us-east-1',
    followRegionRedirects: true,
    forcePathStyle: config['s3ForcePathStyle'] === 'true',
    // An endpoint URL in the operator's own AWS configuration is ignored, so that it cannot send these keys to another server.
    ignoreConfiguredEndpointUrls: true,
    requestHandler: awsRequestHandler('storage', { extraCa, skipVerification }),
  })
  try {
    return await use(s3)
  } catch (cause) {
    throw new SnapshotError(`cannot use bucket ${bucket}: ${errorMessage(cause)}`, { cause })
  } finally {
    s3.destroy()
  }
}

/**
 * Checks that the snapshot's folder in the bucket can be listed.
 * @throws SnapshotError if the listing fails.
 */
export async function checkBucket(host: VeleroHost, place: Place): Promise<void> {
  const { bucket: Bucket, prefix } = place.objectStorage
  await withS3(host, place, (s3) => s3.listObjectsV2({ Bucket, Prefix: `${prefix}/`, MaxKeys: 1 }))
}

/**
 * Deletes the files in the snapshot's folder of the bucket. `below` limits that to a subfolder, and must be empty or
 * end with a slash.
 * @throws SnapshotError if the bucket cannot be used.
 */
export function removeFiles(host: VeleroHost, place: Place, below = ''): Promise<void> {
  const { bucket: Bucket, prefix } = place.objectStorage
  return withS3(host, place, async (s3) => {
    try {
      for (let hasMore = true; hasMore;) {
        const { Contents = [], IsTruncated = false } = await s3.listObjectsV2({ Bucket, Prefix: `${prefix}/${below}` })
        await Promise.all(Contents.map(({ Key }) => s3.deleteObject({ Bucket, Key })))
        hasMore = IsTruncated
      }
    } catch (error) {
      if (!(error instanceof Error && error.name === 'NoSuchBucket')) throw error
    }
  })
}

interface Results {
  readonly errors?: { velero?: string[]; cluster?: string[]; namespaces?: Record<string, string[]> }
}

/**
 * Returns the errors that are listed in the results file of a Velero backup or restore.
 * @throws SnapshotError if the file cannot be read.
 */
export function readErrors(host: VeleroHost, place: Place, file: string): Promise<string[]> {
  const { bucket: Bucket, prefix } = place.objectStorage
  return withS3(host, place, async (s3) => {
    const { Body } = await s3.getObject({ Bucket, Key: `${prefix}/${file}` })
    const text = gunzipSync((await Body?.transformToByteArray()) ?? '', { maxOutputLength: 16 << 20 }).toString()
    const { velero = [], cluster = [], namespaces = {} } = (JSON.parse(text) as Results).errors ?? {}
    return [...velero, ...cluster, ...Object.values(namespaces).flat()]
  })
}
