/**
 * Diagnostics in a bucket with a default retention. The server stands in for S3, whose reference of PutObject demands `Content-MD5` or
 * a checksum there.
 */
import { expect, test, vi } from 'vitest'
import { s3Storage } from '../../../../src/operator/diagnostics/s3.ts'
import { startScriptedServer } from '../../../support/fakes/scripted-server.ts'
import { S3_ENVIRONMENT } from '../../install/neighbors.ts'

const ENTRY = { lease: 'lease-1', bytes: 2, capturedAt: 1, keptUntil: 2, complete: true }
const hasChecksum = (headers: object) =>
  Object.keys(headers).some((name) => /^content-md5$|^x-amz-.*checksum/.test(name))

test('an upload to AWS carries the checksum that Object Lock demands, and one to another store carries none', async () => {
  await using server = await startScriptedServer(({ path, headers }, response) => {
    if (!path.startsWith('/locked/') || hasChecksum(headers)) return response.end()
    return response.writeHead(400).end('<Error><Code>InvalidRequest</Code><Message>no checksum</Message></Error>')
  })
  const files = { AWS_CONFIG_FILE: '/dev/null', AWS_SHARED_CREDENTIALS_FILE: '/dev/null', AWS_PROFILE: undefined }
  // This variable redirects the SDK while Kobe takes the store for AWS.
  const redirect = { AWS_ENDPOINT_URL_S3: server.url, AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: undefined }
  for (const [name, value] of Object.entries({ ...S3_ENVIRONMENT, ...files, ...redirect })) vi.stubEnv(name, value)
  const location = { prefix: '', region: 'eu-west-1' }
  await (await s3Storage({ ...location, bucket: 'locked' })).put('a', ENTRY, '{}')
  await (await s3Storage({ ...location, bucket: 'other', endpoint: server.url })).put('a', ENTRY, '{}')
  expect(server.requests.map(({ headers }) => hasChecksum(headers))).toEqual([true, false])
})
