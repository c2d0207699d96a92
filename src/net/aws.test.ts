import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { expect, it, onTestFinished } from 'vitest'
import { startScriptedServer } from '../../test/support/fakes/scripted-server.ts'
import { createTestCertificates } from '../../test/support/fixtures/certificates.ts'
import { NODE, run } from '../../test/support/run.ts'
import { createPki } from '../pki/index.ts'

/** A process reads the system's CAs only once, so the clients run in one of their own. */
const PROGRAM = `import { S3 } from '@aws-sdk/client-s3'
  import { awsRequestHandler } from './aws.ts'
  const settings = { region: 'r', credentials: { accessKeyId: 'a', secretAccessKey: 's' }, forcePathStyle: true, maxAttempts: 1 }
  for (const [endpoint, trust] of JSON.parse(process.argv[1])) {
    const s3 = new S3({ ...settings, endpoint, requestHandler: awsRequestHandler('storage', trust) })
    console.log(await s3.headBucket({ Bucket: 'bucket' }).then(() => 'ok', (error) => error.code ?? error.message))
    s3.destroy()
  }`

it("S3 trusts the system's CAs and its own, and is reached through the proxy", { timeout: 120_000 }, async () => {
  const [system, own] = [await createTestCertificates(), await createPki({ hosts: [] })]
  const serve = async (tls?: typeof system.server) => {
    const server = await startScriptedServer((_, response) => response.end(), tls)
    onTestFinished(server.close)
    return new URL(server.url).port
  }
  const [known, unknown, plain] = [
    await serve(system.server),
    await serve({ cert: own.servingCert, key: own.servingKey }),
    await serve(),
  ]
  // Only the proxy knows where s3.invalid is.
  const proxy = createServer().on('connect', ({ url }, socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    pipeline(socket, connect(Number(url?.split(':')[1]), '127.0.0.1'), socket, () => undefined)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const directory = mkdtempSync(join(tmpdir(), 'kobe-aws-'))
  onTestFinished(() => {
    proxy.close()
    rmSync(directory, { recursive: true })
  })
  const via = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`
  const env = { SSL_CERT_FILE: join(directory, 'ca.pem'), HTTPS_PROXY: via, HTTP_PROXY: via, NO_PROXY: 'other.invalid' }
  writeFileSync(env.SSL_CERT_FILE, system.ca)
  const cases = [
    [`https://127.0.0.1:${known}`, {}, 'ok'],
    [`https://127.0.0.1:${known}`, { extraCa: own.caCert }, 'ok'],
    [`https://127.0.0.1:${unknown}`, { extraCa: own.caCert }, 'ok'],
    [`https://127.0.0.1:${unknown}`, {}, expect.stringMatching(/SIGNATURE/)],
    [`https://s3.invalid:${known}`, {}, 'ERR_TLS_CERT_ALTNAME_INVALID'],
    [`https://s3.invalid:${known}`, { skipVerification: true }, 'ok'],
    [`http://s3.invalid:${plain}`, {}, 'ok'],
  ]
  const { stdout } = await run(NODE, ['-e', PROGRAM, JSON.stringify(cases)], { cwd: import.meta.dirname, env })
  expect(stdout.trim().split('\n')).toEqual(cases.map(([, , outcome]) => outcome))
})
