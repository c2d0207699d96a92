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

/** @throws SnapshotError */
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
  // The AWS SDK is slow to load.
  const sdk = await import('@aws-sdk/client-s3')
  const { caCert, bucket } = objectStorage
  const extraCa = Buffer.from(caCert ?? '', 'base64').toString()
  const skipVerification = config['insecureSkipTLSVerify'] === 'true'
  const s3 = new sdk.S3({
    ...omitUndefined({ credentials, endpoint: config['s3Url'] || undefined }),
    region: config['region'] || 'us-east-1',
    followRegionRedirects: true,
    forcePathStyle: config['s3ForcePathStyle'] === 'true',
    // The operator's own AWS settings must not send these keys elsewhere.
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

/** @throws SnapshotError unless the folder can be listed */
export async function checkBucket(host: VeleroHost, place: Place): Promise<void> {
  const { bucket: Bucket, prefix } = place.objectStorage
  await withS3(host, place, (s3) => s3.listObjectsV2({ Bucket, Prefix: `${prefix}/`, MaxKeys: 1 }))
}

/** `below` is empty, or ends with a slash. @throws SnapshotError */
export function removeFiles(host: VeleroHost, place: Place, below = ''): Promise<void> {
  const { bucket: Bucket, prefix } = place.objectStorage
  return withS3(host, place, async (s3) => {
    try {
      for (let hasMore = true; hasMore; ) {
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

/** The errors in the results file of a backup or restore. @throws SnapshotError */
export function readErrors(host: VeleroHost, place: Place, file: string): Promise<string[]> {
  const { bucket: Bucket, prefix } = place.objectStorage
  return withS3(host, place, async (s3) => {
    const { Body } = await s3.getObject({ Bucket, Key: `${prefix}/${file}` })
    const text = gunzipSync((await Body?.transformToByteArray()) ?? '', { maxOutputLength: 16 << 20 }).toString()
    const { velero = [], cluster = [], namespaces = {} } = (JSON.parse(text) as Results).errors ?? {}
    return [...velero, ...cluster, ...Object.values(namespaces).flat()]
  })
}
