/** The shared storages of diagnostics: Secrets on a real API server, and S3 on MinIO. */
import { randomBytes } from 'node:crypto'
import { text } from 'node:stream/consumers'
import type { S3 } from '@aws-sdk/client-s3'
import { beforeAll, describe, expect, test, vi } from 'vitest'
import { SECRETS } from '../../../src/api/builtin/core.ts'
import { type ClosableKubeClient, createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { openDiagnostics } from '../../../src/operator/diagnostics/open-diagnostics.ts'
import { readServing } from '../../../src/operator/start/serving-config.ts'
import { FakeClock } from '../../support/fakes/fake-clock.ts'
import { startRealPair } from '../../support/harness/real-pair.ts'
import { needs } from '../../support/needs.ts'
import { BUCKET as Bucket, S3_ENVIRONMENT, startMinio } from './neighbors.ts'

const namespace = 'default'

describe.runIf(needs('kubectl', 'kubernetes'))('diagnostics that replicas share', () => {
  let client: ClosableKubeClient
  let endpoint: string
  let s3: S3
  const clock = new FakeClock()

  beforeAll(async () => {
    const host = await startRealPair()
    client = createKubeClient({ kubeconfigPath: host.kubeconfigPath })
    return async () => {
      client.close()
      await host.stop()
    }
  })

  beforeAll(async () => {
    const minio = await startMinio('127.0.0.1')
    ;({ endpoint, s3 } = minio)
    return minio.stop
  })

  beforeAll(async () => {
    for (const [name, value] of Object.entries({ ...S3_ENVIRONMENT, AWS_PROFILE: undefined })) vi.stubEnv(name, value)
    await s3.putObject({ Bucket, Key: 'kobe/foreign', Body: 'x' })
    await client.create(SECRETS, { metadata: { namespace, name: 'foreign' } })
  })

  const open = (url: string) => {
    const settings = readServing({ KOBE_DIAGNOSTICS_S3_URL: url, KOBE_DIAGNOSTICS_S3_ENDPOINT: endpoint }, undefined)
    return openDiagnostics({ ...settings, client, namespace, clock, log: silentLog })
  }
  const bundle = (json: string) => ({
    lease: 'lease-1',
    owner: 'ci',
    capturedAt: clock.now(),
    keptUntil: clock.now() + 1000,
    complete: false,
    json,
  })
  const count = async () => ({
    Secrets: (await client.list(SECRETS, { namespace })).items.length,
    S3: (await s3.listObjectsV2({ Bucket })).KeyCount,
  })

  test.each([
    ['Secrets', ''],
    ['S3', `s3://${Bucket}/kobe`],
  ])('%s: another replica serves a bundle to its owner until it expires', async (storage, url) => {
    const [writer, reader] = [await open(url), await open(url)]
    const json = JSON.stringify('ü'.repeat(4e6))
    await writer.write(bundle('"first attempt"'))
    await writer.write(bundle(json))
    expect(await count()).toEqual({ Secrets: 1, S3: 1, [storage]: 2 })
    const found = await reader.find('lease-1', 'ci')
    expect(found).toMatchObject({ bytes: 8e6 + 2, complete: false, capturedAt: clock.now() })
    expect((await text(await found!.open())) === json).toBe(true)
    expect(await reader.find('lease-1', 'somebody else')).toBeUndefined()
    await clock.advance(1000)
    expect(await reader.find('lease-1', 'ci')).toBeUndefined()
    await Promise.all([writer.prune(), reader.prune()])
    expect(await count()).toEqual({ Secrets: 1, S3: 1 })
  })

  test('a bundle that cannot be stored is an error that says why', async () => {
    await expect((await open('')).write(bundle(randomBytes(2e6).toString('hex')))).rejects.toThrow('in S3')
    await expect((await open('s3://missing')).write(bundle('{}'))).rejects.toThrow('bucket does not exist')
  })
})
