/** Starts and stops the two servers as controller-runtime's envtest does. The release tests run envtest itself, which takes long to build. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Agent, request } from 'undici'
import { createPki, issueClientCertificate, renderKubeconfig } from '../../../src/pki/index.ts'
import { freePorts } from '../../support/harness/real-pair.ts'
import { eventually, ok } from '../../support/run.ts'

type Variables = Readonly<Record<string, string | undefined>>

async function launch(program: string, flags: readonly string[], isUp: () => Promise<boolean>): Promise<ChildProcess> {
  await ok(program, ['--help'])
  const child = spawn(program, flags, { detached: true, stdio: 'ignore' })
  child.unref()
  await eventually(`${program} answers`, 60_000, async () => child.exitCode !== null || (await isUp()))
  if (child.exitCode !== null) throw new Error(`${program} stopped before becoming ready`)
  return child
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null) return
  child.ref()
  child.kill('SIGTERM')
  await once(child, 'exit')
}

function clientOf(url: string, connect: { ca: string; cert?: string; key?: string }) {
  const dispatcher = new Agent({ connect, pipelining: 0 })
  return async (method: string, path: string, body?: object) => {
    const headers = { 'content-type': 'application/json' }
    const answer = await request(url + path, { method, dispatcher, headers, body: JSON.stringify(body) })
    const text = await answer.body.text()
    return { status: answer.statusCode, json: text.startsWith('{') ? JSON.parse(text) : undefined }
  }
}

const usualFlags = (dir: string, port: number, etcdUrl: string): string[] => [
  '--allow-privileged=true',
  '--authorization-mode=RBAC',
  '--bind-address=127.0.0.1',
  `--cert-dir=${dir}`,
  `--client-ca-file=${dir}/client-ca.crt`,
  '--disable-admission-plugins=ServiceAccount',
  `--etcd-servers=${etcdUrl}`,
  `--secure-port=${port}`,
  `--service-account-issuer=https://127.0.0.1:${port}/`,
  `--service-account-signing-key-file=${dir}/apiserver.key`,
  '--service-cluster-ip-range=10.0.0.0/24',
]

export async function startEnvironment(env: Variables, extraFlags: readonly string[] = []) {
  const find = (name: string) =>
    env[`TEST_ASSET_${name.toUpperCase().replace('-', '_')}`] ?? join(env['KUBEBUILDER_ASSETS'] ?? '', name)
  const dir = mkdtempSync(join(tmpdir(), 'k8s_test_framework_'))
  const [serving, clients] = await Promise.all([createPki({ hosts: ['127.0.0.1'] }), createPki({ hosts: [] })])
  const files = {
    'apiserver.crt': serving.servingCert,
    'apiserver.key': serving.servingKey,
    'client-ca.crt': clients.caCert,
  }
  for (const [name, content] of Object.entries(files)) writeFileSync(join(dir, name), content)
  const etcdUrl = `http://127.0.0.1:${(await freePorts())[0]}`
  const etcdFlags = [`--listen-client-urls=${etcdUrl}`, `--data-dir=${dir}/etcd`]
  const etcd = await launch(find('etcd'), etcdFlags, async () => (await fetch(`${etcdUrl}/health`)).ok)
  const [port] = await freePorts()
  const as = (user: object) => clientOf(`https://127.0.0.1:${port}`, { ca: serving.caCert, ...user })
  const isUp = async () => (await as({})('GET', '/healthz')).status === 200
  const startServer = () => launch(find('kube-apiserver'), [...usualFlags(dir, port, etcdUrl), ...extraFlags], isUp)
  let server = await startServer()
  return {
    etcdUrl,
    kubeconfig: renderKubeconfig({
      name: 'envtest',
      server: `https://127.0.0.1:${port}`,
      caCert: serving.caCert,
      clientCert: clients.adminCert,
      clientKey: clients.adminKey,
    }),
    admin: as({ cert: clients.adminCert, key: clients.adminKey }),
    addUser: async (user: string) => as(await issueClientCertificate({ ...clients, user, groups: [] })),
    stopEtcd: () => end(etcd),
    async restart() {
      await end(server)
      server = await startServer()
    },
    async [Symbol.asyncDispose]() {
      await end(server)
      await end(etcd)
      rmSync(dir, { recursive: true })
    },
  }
}
