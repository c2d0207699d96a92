/**
 * Decisions about access, reviews of them and errors, compared with those of a real kube-apiserver. Its answers are kept in
 * `rbac-answers.fixture.json`, which test/release/recordings/rbac.test.ts records.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ADMIN_TOKEN, startTestServer, type TestServer } from './harness.ts'
import { CASES } from './rbac-cases.ts'
import { AccessProbe } from './rbac-target.ts'

const RECORD = join(import.meta.dirname, 'rbac-answers.fixture.json')
const record = async () => JSON.parse(await readFile(RECORD, 'utf8'))

describe('access as the real server decides it', () => {
  let server: TestServer
  let probe: AccessProbe
  beforeAll(async () => {
    server = await startTestServer()
    const { url } = server.controlPlane
    const issuer = 'https://kubernetes.default.svc.cluster.local'
    probe = new AccessProbe({ url, ca: server.pki.caCert, adminToken: ADMIN_TOKEN, issuer })
    await probe.prepare()
  })
  afterAll(async () => {
    probe.close()
    await server.close()
  })

  it.each(Object.keys(CASES))('%s', async (topic) => {
    const expected = (await record())[topic]
    expect(Object.keys(expected).length).toBe(CASES[topic]?.length)
    expect(await probe.answers(CASES[topic] ?? [])).toEqual(expected)
    expect(server.errors).toEqual([])
  })

  it('is compared in at least 60 decisions', () => {
    expect(Object.values(CASES).flat().length).toBeGreaterThan(60)
  })
})
