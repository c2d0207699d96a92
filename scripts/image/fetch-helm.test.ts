/** Runs the Dockerfile's own line, behind a proxy that only tunnels. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { createTestCertificates } from '../../test/support/fixtures/certificates.ts'
import { readFromRoot } from '../../test/support/harness/manual.ts'
import { run } from '../../test/support/run.ts'

const PLATFORM = `linux-${process.arch.replace('x64', 'amd64')}`

test.each([
  ['1.0.0', 0, true, ''],
  ['none', 0, false, ''],
  ['0.0.0', 1, false, 'status 404'],
  ['2.0.0', 1, false, 'does not match its checksum'],
])('HELM_VERSION=%s exits with %i', { timeout: 60_000 }, async (HELM_VERSION, code, isInstalled, message) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kobe-fetch-helm-'))
  const at = (...path: string[]) => join(folder.path, ...path)
  mkdirSync(at(PLATFORM))
  writeFileSync(at(PLATFORM, 'helm'), '#!/bin/sh\necho ran\n')
  const archive = execFileSync('tar', ['-czf', '-', PLATFORM], { cwd: at() })
  const files: Record<string, string | Buffer> = {}
  for (const [version, summed] of Object.entries({ '1.0.0': archive, '2.0.0': 'other' })) {
    const name = `helm-v${version}-${PLATFORM}.tar.gz`
    Object.assign(files, { [`/${name}`]: archive, [`/${name}.sha256sum`]: `${hash('sha256', summed)}  ${name}\n` })
  }
  const { ca, server } = await createTestCertificates()
  writeFileSync(at('ca.pem'), ca)
  const mirror = createTlsServer(server, ({ url = '' }, response) =>
    response.writeHead(url in files ? 200 : 404).end(files[url]),
  )
  await using proxy = createServer((_, response) => response.writeHead(403).end())
  proxy.on('connect', (_, socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    mirror.emit(
      'connection',
      socket.on('end', () => socket.destroy()),
    )
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  // The mirror has no port of its own, so only the tunnel leads to it.
  const address = `localhost:${(proxy.address() as AddressInfo).port}`
  const proxied = { https_proxy: `http://${address}`, NO_PROXY: '', no_proxy: '', NODE_EXTRA_CA_CERTS: at('ca.pem') }

  cpSync(join(import.meta.dirname, 'fetch-helm.ts'), at('fetch-helm.mts'))
  const line = /(?<=^RUN command -v helm \|\| ).*/m
    .exec(readFromRoot('Dockerfile'))![0]
    .replace(/\/tmp|\/usr\/local\/bin/g, '.')
  const result = await run('sh', ['-c', line], {
    cwd: at(),
    env: { ...proxied, HELM_VERSION, HELM_MIRROR: `https://${address}/` },
  })
  expect(result).toMatchObject({ code, stderr: expect.stringContaining(message) })
  expect(existsSync(at('helm')) && String(execFileSync(at('helm')))).toBe(isInstalled && 'ran\n')
})
