/** What kubectl takes from its surroundings: proxies, the system's CAs, lists of kubeconfigs, renewed credentials. */

import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { pipeline } from 'node:stream'
import { afterAll, expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { sendJson, startScriptedServer } from '../../../test/support/fakes/scripted-server.ts'
import { createTestCertificates } from '../../../test/support/fixtures/certificates.ts'
import { kubeconfigText } from '../../../test/support/fixtures/kubeconfig.ts'
import { needs } from '../../../test/support/needs.ts'
import { KUBECTL, NODE, ok, run } from '../../../test/support/run.ts'
import { PODS } from '../../api/builtin/pod.ts'
import { inClusterServer } from './in-cluster.ts'
import { createKubeClient, type KubeClientOptions } from './kube-client.ts'
import { mergeKubeconfigFiles } from './kubeconfig-files.ts'

const directory = mkdtempSync(join(tmpdir(), 'kube-environment-'))
const certificates = await createTestCertificates()
const trust = { 'certificate-authority-data': btoa(certificates.ca) }
afterAll(() => rmSync(directory, { recursive: true }))

function file(name: string, content: string): string {
  const path = join(directory, name)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
  return path
}

async function apiServer() {
  const server = await startScriptedServer(({ query, headers }, response) => {
    if (headers.authorization === 'Bearer revoked') return sendJson(response, 401, {})
    return query.has('watch')
      ? response.end('{"type":"ADDED","object":{"metadata":{"name":"p"}}}\n')
      : sendJson(response, 200, {})
  }, certificates.server)
  onTestFinished(server.close)
  return server
}

function client(options: KubeClientOptions) {
  const made = createKubeClient(options)
  onTestFinished(made.close)
  return made
}

it.each([
  [{ KUBERNETES_SERVICE_HOST: '192.0.2.1', KUBERNETES_SERVICE_PORT: '6443' }, 'https://192.0.2.1:6443'],
  [{ KUBERNETES_SERVICE_HOST: '2001:db8::1', KUBERNETES_SERVICE_PORT: '443' }, 'https://[2001:db8::1]:443'],
  [{}, 'https://kubernetes.default.svc'],
])('in a pod with %j the API is at %s', (env, server) => {
  expect(inClusterServer(env)).toBe(server)
})

async function proxyTo(server: { readonly url: string }) {
  const tunnels: unknown[] = []
  // Whatever is asked for, it leads to the server of this test.
  const proxy = createServer().on('connect', ({ url, headers }, socket) => {
    if (headers['proxy-authorization'] !== `Basic ${btoa('me:pw')}`) return socket.end('HTTP/1.1 407 Who\r\n\r\n')
    tunnels.push(url)
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    return pipeline(socket, connect(Number(new URL(server.url).port), '127.0.0.1'), socket, () => undefined)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    proxy.close()
  })
  return { address: `127.0.0.1:${(proxy.address() as AddressInfo).port}`, tunnels }
}

it('sends requests and watches through HTTPS_PROXY, and still verifies the server', async () => {
  const { address, tunnels } = await proxyTo(await apiServer())
  const through = (user: string, name = 'localhost') =>
    client({
      kubeconfig: kubeconfigText('https://api.invalid:6443', {}, { ...trust, 'tls-server-name': name }),
      env: { HTTPS_PROXY: `http://${user}@${address}` },
    })
  const proxied = through('me:pw')
  await proxied.list(PODS)
  await proxied.list(PODS)
  expect(tunnels).toEqual(['api.invalid:6443'])
  expect((await proxied.watch(PODS, {})[Symbol.asyncIterator]().next()).value).toMatchObject({ type: 'ADDED' })
  await expect(through('me:wrong').list(PODS)).rejects.toThrow('407')
  await expect(through('me:pw', '').list(PODS)).rejects.toThrow(/altname/i)
})

it("presents an exec plugin's certificate through a proxy-url", { timeout: 60_000 }, async () => {
  const server = await startScriptedServer((_request, response) => sendJson(response, 200, {}), {
    ...certificates.server,
    ca: certificates.ca,
  })
  onTestFinished(server.close)
  const { address, tunnels } = await proxyTo(server)
  const status = { clientCertificateData: certificates.client.cert, clientKeyData: certificates.client.key }
  const exec = { command: 'cat', args: [file('certificate', JSON.stringify({ status }))] }
  const config = parse(kubeconfigText(server.url, { exec }, { ...trust, 'proxy-url': `http://me:pw@${address}` }))
  config.contexts.push({ name: 'unused', context: {} })
  await client({ kubeconfig: JSON.stringify(config) }).list(PODS)
  expect(tunnels).toEqual([new URL(server.url).host])
})

it("trusts the system's CAs when the kubeconfig names none", { timeout: 60_000 }, async () => {
  const kubeconfig = kubeconfigText((await apiServer()).url)
  await expect(client({ kubeconfig }).list(PODS)).rejects.toMatchObject({ code: 'Unreachable' })
  const program = `import { createKubeClient } from './kube-client.ts'
    const client = createKubeClient({ kubeconfig: process.argv[1] })
    await client.raw('GET', '/version').finally(client.close)`
  const env = { SSL_CERT_FILE: file('system.pem', certificates.ca) }
  expect(await run(NODE, ['-e', program, kubeconfig], { cwd: import.meta.dirname, env })).toMatchObject({ code: 0 })
})

it('runs an exec plugin once for many requests, and again after a 401', { timeout: 60_000 }, async () => {
  const issue = (token: string) => file('credential', JSON.stringify({ status: { token } }))
  const runs = file('runs', '')
  const apiVersion = 'client.authentication.k8s.io/v1'
  const exec = {
    apiVersion,
    command: 'sh',
    args: ['-c', 'echo "$KUBERNETES_EXEC_INFO" >>"$0"; cat "$1"', runs, issue('revoked')],
  }
  const made = client({ kubeconfig: kubeconfigText((await apiServer()).url, { exec }, trust) })
  await expect(made.list(PODS)).rejects.toMatchObject({ code: 'Unauthorized' })
  await expect(made.watch(PODS, {})[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: 'Unauthorized' })
  issue('fresh')
  await Promise.all([made.list(PODS), made.list(PODS), made.list(PODS)])
  const infos = readFileSync(runs, 'utf8').trim().split('\n')
  expect(infos).toHaveLength(4)
  expect(JSON.parse(infos[0]!)).toEqual({ apiVersion, kind: 'ExecCredential', spec: { interactive: false } })
})

it('reads a token file again after a 401, and repeats every request but an eviction', async () => {
  const server = await apiServer()
  const rejectedOnce = async () => {
    const made = client({ kubeconfig: kubeconfigText(server.url, { tokenFile: file('token', 'revoked') }, trust) })
    await expect(made.list(PODS)).rejects.toMatchObject({ code: 'Unauthorized' })
    file('token', 'fresh')
    return made
  }
  const pod = '/api/v1/namespaces/default/pods/web'
  await (await rejectedOnce()).raw('DELETE', pod)
  const evicting = await rejectedOnce()
  await expect(evicting.raw('POST', `${pod}/eviction`, {})).rejects.toMatchObject({ code: 'Unauthorized' })
  await evicting.raw('POST', `${pod}/eviction`, {})
})

it('tells an exec plugin about the cluster, and runs it again when its token has expired', async () => {
  const credential = JSON.stringify({ status: { token: 'short', expirationTimestamp: '2020-01-01T00:00:00Z' } })
  const runs = file('expiring-runs', '')
  const args = ['-c', 'echo "$KUBERNETES_EXEC_INFO" >>"$0"; echo "$1"', runs, credential]
  const extensions = [{ name: 'client.authentication.k8s.io/exec', extension: { audience: 'prod' } }]
  const { url } = await apiServer()
  const config = parse(
    kubeconfigText(url, { exec: { command: 'sh', args, provideClusterInfo: true } }, { ...trust, extensions }),
  )
  config.contexts.push({ name: 'unused', context: {} })
  const made = client({ kubeconfig: `${JSON.stringify(config)}\n---\n` })
  await made.list(PODS)
  await made.list(PODS)
  const cluster = { server: url, ...trust, config: { audience: 'prod' } }
  const infos = readFileSync(runs, 'utf8').trim().split('\n')
  expect(infos.map((info) => JSON.parse(info).spec.cluster)).toEqual([cluster, cluster])
})

it.each([
  [{ command: 'no-such-login', installHint: 'Install it\nfirst.' }, 'no-such-login was not found: Install it first.'],
  [{ command: 'false' }, 'false failed with exit code 1'],
  [{ command: 'echo', args: ['secret'] }, 'echo printed no ExecCredential'],
  [{ command: 'true', interactiveMode: 'Always' }, 'true needs a terminal'],
])('says why the exec plugin %j gives no credentials', async (exec, message) => {
  const kubeconfig = kubeconfigText((await apiServer()).url, { exec }, trust)
  await expect(client({ kubeconfig, console: { isInteractive: false } }).list(PODS)).rejects.toThrow(message)
})

it.runIf(needs('kubectl'))('merges a list of kubeconfigs as kubectl does', { timeout: 60_000 }, async () => {
  const server = await apiServer()
  file('b/ca.pem', certificates.ca)
  const paths = [
    join(directory, 'missing'),
    file('a/config', 'users: [{name: u, user: {token: first}}]'),
    file('b/config', kubeconfigText(server.url, { token: 'second' }, { 'certificate-authority': 'ca.pem' })),
    file('c/config', 'current-context: other'),
  ]
  const kubeconfig = mergeKubeconfigFiles(paths)
  const view = async (KUBECONFIG: string) =>
    parse(await ok(KUBECTL, ['config', 'view', '--flatten'], { env: { KUBECONFIG } }))
  expect(await view(file('merged', kubeconfig))).toEqual(await view(paths.join(':')))
  await client({ kubeconfig }).list(PODS)
  expect(server.requests[0]?.headers.authorization).toBe('Bearer first')
  expect(() => mergeKubeconfigFiles(paths.slice(0, 1))).toThrow('cannot read the kubeconfig')
})
