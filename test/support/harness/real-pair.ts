/**
 * Starts a real etcd and kube-apiserver, as the reference for how a Kubernetes API server behaves. Needs the programs of `npm run assets`
 * or KUBEBUILDER_ASSETS. Tests that use it declare `needs('kubernetes')`.
 */
import { createHash, generateKeyPairSync, randomBytes, randomInt } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { get } from 'node:https'
import { createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { stringify } from 'yaml'
import { assetsDir } from '../../../scripts/assets/kubernetes.ts'
import { recordedKubernetesDir } from '../../../scripts/assets/kubernetes-from-source.ts'
import { eventually, type Running, start } from '../run.ts'

const ASSETS = assetsDir()
const RECORDED = recordedKubernetesDir()

/** Whether the option `recorded` can be used. */
export const hasRecordedPair = RECORDED !== undefined

export interface RealPairOptions {
  /** Also starts a kube-controller-manager with these `--controllers`, such as `*`; resolves when it leads. */
  readonly controllers?: string
  /** Uses the version whose responses are recorded, which `npm run assets -- source` builds, instead of the installed one. */
  readonly recorded?: boolean
  /** More flags of the kube-apiserver; they override the usual ones. */
  readonly flags?: readonly string[]
}

export interface RealPair {
  /** The folder of the programs. */
  readonly assets: string
  readonly pids: readonly number[]
  /** Cluster admin. */
  readonly kubeconfigPath: string
  readonly url: string
  /** Bearer token of the cluster admin. */
  readonly token: string
  /** PEM of the serving certificate and its CA. */
  readonly caPem: string
  /** Ends both programs and removes their files. */
  stop(): Promise<void>
}

const START_TIMEOUT_MS = 60_000

export async function startRealPair(options: RealPairOptions = {}): Promise<RealPair> {
  const assets = programsFor(options)
  const dir = await mkdtemp(join(tmpdir(), 'kobe-real-pair-'))
  const running: Running[] = []
  const stop = async () => {
    for (const program of running.toReversed()) await end(program)
    await rm(dir, { recursive: true, force: true, maxRetries: 5 })
  }
  try {
    const etcdUrl = await startEtcd(assets, dir, running)
    const server = await startApiServer({ assets, dir, etcdUrl, running }, options.flags)
    const { controllers } = options
    if (controllers !== undefined) {
      await startControllerManager({ ...server, assets, dir, controllers, running })
    }
    return { ...server, assets, stop, pids: running.map(({ pid }) => pid) }
  } catch (error) {
    await stop()
    throw error
  }
}

/** Returns the SHA-256 of the kube-apiserver whose responses are recorded. */
export async function recordedDigest(recorded = true): Promise<string> {
  const hash = createHash('sha256')
  await pipeline(createReadStream(join(programsFor({ recorded }), 'kube-apiserver')), hash)
  return hash.digest('hex')
}

function programsFor({ recorded = false }: RealPairOptions): string {
  const assets = recorded ? RECORDED : ASSETS
  if (assets !== undefined) return assets
  if (recorded) throw new Error('the version that is recorded is not here: run `npm run assets -- source`')
  throw new Error('no kube-apiserver and etcd: run `npm run assets`, or set KUBEBUILDER_ASSETS')
}

async function startEtcd(assets: string, dir: string, running: Running[]): Promise<string> {
  const [client, peer] = await freePorts()
  const url = `http://127.0.0.1:${client}`
  const etcd = start(join(assets, 'etcd'), [
    `--data-dir=${join(dir, 'etcd')}`,
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    `--listen-peer-urls=http://127.0.0.1:${peer}`,
    '--unsafe-no-fsync',
    '--log-level=error',
  ])
  running.push(etcd)
  await answers('etcd', etcd, async () => (await fetch(`${url}/health`)).ok)
  return url
}

interface ApiServerInput {
  readonly assets: string
  readonly dir: string
  readonly etcdUrl: string
  readonly running: Running[]
}

async function startApiServer({ assets, dir, etcdUrl, running }: ApiServerInput, flags: readonly string[] = []) {
  const [port] = await freePorts()
  const url = `https://127.0.0.1:${port}`
  const token = randomBytes(16).toString('hex')
  const keyFile = join(dir, 'service-account.key')
  const tokenFile = join(dir, 'tokens.csv')
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  await writeFile(keyFile, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 })
  await writeFile(tokenFile, `${token},admin,admin,system:masters\n`, { mode: 0o600 })
  const server = start(join(assets, 'kube-apiserver'), [
    `--etcd-servers=${etcdUrl}`,
    '--bind-address=127.0.0.1',
    `--secure-port=${port}`,
    `--cert-dir=${join(dir, 'certs')}`,
    `--service-account-key-file=${keyFile}`,
    `--service-account-signing-key-file=${keyFile}`,
    `--service-account-issuer=${url}`,
    `--token-auth-file=${tokenFile}`,
    '--authorization-mode=RBAC',
    '--service-cluster-ip-range=10.0.0.0/24',
    '--disable-admission-plugins=ServiceAccount',
    ...flags,
  ])
  running.push(server)
  // The server creates its certificate file before it fills it, so each attempt reads the file again.
  const caPem = await answers('kube-apiserver', server, async () => {
    const pem = await readFile(join(dir, 'certs', 'apiserver.crt'), 'utf8')
    return (await statusOf(`${url}/readyz`, token, pem)) === 200 && pem
  })
  const kubeconfigPath = join(dir, 'kubeconfig')
  await writeFile(kubeconfigPath, renderKubeconfig(url, token, caPem), { mode: 0o600 })
  return { kubeconfigPath, url, token, caPem }
}

interface ControllerManagerInput {
  readonly assets: string
  readonly dir: string
  readonly controllers: string
  readonly running: Running[]
  readonly kubeconfigPath: string
  readonly url: string
  readonly token: string
  readonly caPem: string
}

async function startControllerManager(input: ControllerManagerInput): Promise<void> {
  const { assets, dir, controllers, running, kubeconfigPath, url, token, caPem } = input
  const rootCaFile = join(dir, 'root-ca.crt')
  await writeFile(rootCaFile, caPem)
  const manager = start(join(assets, 'kube-controller-manager'), [
    `--kubeconfig=${kubeconfigPath}`,
    `--controllers=${controllers}`,
    `--service-account-private-key-file=${join(dir, 'service-account.key')}`,
    `--root-ca-file=${rootCaFile}`,
    '--secure-port=0',
  ])
  running.push(manager)
  const lease = `${url}/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-controller-manager`
  await answers('kube-controller-manager', manager, async () => (await statusOf(lease, token, caPem)) === 200)
}

/** Polls until `check` returns a value. If the program exits, it fails at once with the program's output. */
async function answers<T>(name: string, program: Running, check: () => Promise<T | false>): Promise<T> {
  const died = program.exited.then((code) => {
    throw new Error(`${name} ended with exit code ${code}:\n${program.output().slice(-4000)}`)
  })
  return await Promise.race([eventually(`${name} answers`, START_TIMEOUT_MS, check), died])
}

function statusOf(url: string, token: string, ca: string): Promise<number> {
  return new Promise((resolve, reject) => {
    get(url, { ca, headers: { authorization: `Bearer ${token}` } }, (response) => {
      response.resume()
      resolve(response.statusCode ?? 0)
    }).on('error', reject)
  })
}

async function end(program: Running): Promise<void> {
  program.child.kill('SIGKILL')
  await program.exited
}

/**
 * Returns two free ports, for programs that need explicit ones. They lie below those of the test clusters, of Kobe and of the kernel's choice.
 * This process listens on the next port until it exits, as a lock, so no other test is given the pair while the program starts or restarts.
 */
export async function freePorts(): Promise<[number, number]> {
  for (let attempt = 0; attempt < 100; attempt += 1) {
    const port = 10_500 + 3 * randomInt(1833)
    const lock = (await listenOn(port + 2))?.unref()
    if (lock !== undefined && (await isFree(port)) && (await isFree(port + 1))) return [port, port + 1]
  }
  throw new Error('no free port on 127.0.0.1')
}

const listenOn = (port: number): Promise<Server | undefined> =>
  new Promise((resolve) => {
    const server = createServer().on('error', () => resolve(undefined))
    server.listen(port, '127.0.0.1', () => resolve(server))
  })

async function isFree(port: number): Promise<boolean> {
  await using server = await listenOn(port)
  return server !== undefined
}

function renderKubeconfig(server: string, token: string, caPem: string): string {
  const ca = Buffer.from(caPem).toString('base64')
  return stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'real',
    clusters: [{ name: 'real', cluster: { server, 'certificate-authority-data': ca } }],
    users: [{ name: 'admin', user: { token } }],
    contexts: [{ name: 'real', context: { cluster: 'real', user: 'admin', namespace: 'default' } }],
  })
}
