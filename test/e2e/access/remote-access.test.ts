/** Kobe under a public name. The name resolves nowhere: a proxy of the test leads it to the loopback listener. */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { createPki } from '../../../src/embedded-kubernetes/control-plane/index.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { shell, shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'

const PUBLIC_URL = 'https://kobe.test'
const USE = 'kobe with-lease ci-small -- kubectl get namespace default'

describe.runIf(needs('kubectl'))('a public URL', () => {
  let kobe: TestKobe
  const state = (file: string) => JSON.parse(readFileSync(join(kobe.stateDir, file), 'utf8'))
  const proxy = createServer(({ url }, response) => response.end(JSON.stringify({ version: `proxied ${url}` })))
  proxy.on('connect', ({ url, headers }, socket) => {
    if (url !== 'kobe.test:443' || headers['proxy-authorization'] !== `Basic ${btoa('me:s@cret')}`) {
      socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n')
      return
    }
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    pipeline(socket, connect(state('settings.json').httpsPort, '127.0.0.1'), socket, () => socket.destroy())
  })
  const viaProxy = (password = 's%40cret') => {
    const url = `http://me:${password}@127.0.0.1:${(proxy.address() as AddressInfo).port}`
    return { HTTPS_PROXY: url, HTTP_PROXY: url, NO_PROXY: '', no_proxy: '' }
  }
  /** Another machine: it has a token, but no state directory. */
  const remote = () => ({
    ...viaProxy(),
    KOBE_STATE_DIR: 'none',
    KOBE_ENDPOINT: PUBLIC_URL,
    KOBE_TOKEN: state('client.json').token,
  })

  beforeEach(async () => {
    kobe = createTestKobe()
    await once(proxy.listen(0, '127.0.0.1'), 'listening')
    const pki = await createPki({ hosts: ['kobe.test'] })
    const files = {
      'tls.crt': pki.servingCert,
      'tls.key': pki.servingKey,
      'ca.crt': pki.caCert,
      'ca.key': pki.caKey,
      'ca.pem': pki.caKey + pki.caCert,
    }
    for (const [name, text] of Object.entries(files)) writeFileSync(join(kobe.dir, name), text)
  })
  afterEach(async () => {
    proxy.close()
    await kobe.dispose()
  })

  test('the self-issued certificate covers it, and the CA travels with an exported target', async () => {
    await kobe.up(['--public-url', PUBLIC_URL])
    await shellOk(kobe, `kobe pools --endpoint ${PUBLIC_URL}`, viaProxy())
    expect(await shell(kobe, 'kobe pools', remote())).toMatchObject({
      code: 6,
      stderr: expect.stringContaining('--ca'),
    })
    await shellOk(kobe, `KOBE_CA=.kobe/tls/ca.crt ${USE}`, remote())
    const moveTarget = [
      'cp .kobe/tls/ca.crt copy.crt',
      `kobe config set ci --global --endpoint ${PUBLIC_URL} --ca copy.crt`,
      'kobe config export targets.json',
      'rm -r copy.crt .config',
      'kobe config import targets.json',
      'kobe pools --target ci',
    ]
    await shellOk(kobe, moveTarget.join('\n'), remote())
  })

  const OWN = ['--public-url', PUBLIC_URL, '--tls-cert', 'tls.crt', '--tls-key', 'tls.key']

  test("with your own certificate, kobe and kubectl use the system's CAs", async () => {
    await kobe.up(OWN)
    await shellOk(kobe, `SSL_CERT_FILE=$PWD/ca.crt ${USE}`, remote())
  })

  test('--tls-ca goes into kubeconfigs, without a key from the same file', async () => {
    await kobe.up([...OWN, '--tls-ca', 'ca.pem'])
    await shellOk(kobe, USE, viaProxy())
    expect(await kobe.cliOk('lease', '--print')).toContain(`"${readFileSync(join(kobe.dir, 'ca.crt'), 'base64')}"`)
  })

  test('loopback is reached without the proxy, even if Node.js is told to use it', async () => {
    let connections = 0
    const count = () => {
      connections += 1
    }
    proxy.on('connection', count)
    const { HTTP_PROXY: url } = viaProxy()
    const lowerCase = { http_proxy: url, https_proxy: url, no_proxy: 'localhost' }
    Object.assign(kobe.env, viaProxy(), lowerCase, { NO_PROXY: 'localhost', NODE_USE_ENV_PROXY: '1' })
    await kobe.up()
    const { endpoint, httpsEndpoint, token } = state('client.json')
    for (const target of [endpoint, `${httpsEndpoint} --ca .kobe/tls/ca.crt`])
      expect(await shellOk(kobe, `kobe pools --endpoint ${target}`, { KOBE_TOKEN: token })).toContain('ci-small')
    expect(connections).toBe(0)
    await kobe.cliOk('version', '--endpoint', 'http://kobe.test')
    expect(connections).toBeGreaterThan(0)
    proxy.off('connection', count)
  })

  test('plain HTTP uses HTTP_PROXY; a refusing proxy is named without its password', async () => {
    expect(await shellOk(kobe, 'kobe version --endpoint http://kobe.test', viaProxy())).toContain(
      'proxied http://kobe.test/v1/status',
    )
    const { stderr } = await shell(kobe, `kobe pools --endpoint ${PUBLIC_URL}`, viaProxy('hunter2'))
    expect(stderr).toMatch(/407.*\n.*HTTPS_PROXY/)
    expect(stderr).not.toContain('hunter2')
  })

  test.each([
    ['--public-url kobe.test', 'is not a URL'],
    ['--tls-cert tls.crt', 'must be given together'],
    ['--tls-cert tls.crt --tls-key ca.key', 'is not the key of'],
    ['--tls-cert tls.key --tls-key tls.key', 'no PEM certificate'],
    ['--tls-cert tls.crt --tls-key tls.key --public-url https://other.test', 'is not valid for other.test'],
  ])('kobe up %s is rejected', async (flags, message) => {
    expect(await shell(kobe, `kobe up ${flags}`)).toMatchObject({ code: 2, stderr: expect.stringContaining(message) })
  })
})
