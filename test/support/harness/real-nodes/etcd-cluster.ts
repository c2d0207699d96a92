/** A cluster of real etcd processes on loopback, driven through etcd's JSON gateway. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { kubernetesDir } from '../../../../scripts/assets/kubernetes.ts'
import type { TestCertificates } from '../../fixtures/certificates.ts'
import { eventually, type Running, start } from '../../run.ts'
import { freePorts } from '../real-pair.ts'

interface Host {
  readonly name: string
  readonly client: string
  readonly peer: string
  process?: Running
  /** Whether the member serves quorum reads, as far as the test knows. It is only used to choose which member to query. */
  serving: boolean
}

interface ListedMember {
  readonly ID: string
  readonly peerURLs: readonly string[]
  readonly isLearner?: boolean
}

const PATIENCE_MS = 60_000

async function call<T>({ client }: Host, path: string, body: object = {}): Promise<T> {
  const response = await fetch(`${client}/v3/${path}`, {
    method: 'POST',
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(10_000),
  })
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`)
  return (await response.json()) as T
}

export type EtcdCluster = Awaited<ReturnType<typeof startEtcdCluster>>

/** Gives each member an address of its own, where it also serves clients that have a certificate. */
interface Machines {
  readonly addressOf: (name: string) => string
  readonly port: number
  readonly certificates: TestCertificates
}

const isRunning = ({ process }: Host): boolean => process?.child.exitCode === null && !process.child.killed

export async function startEtcdCluster(cleanup: AsyncDisposableStack, names: readonly string[], machines?: Machines) {
  const dir = cleanup.adopt(mkdtempSync(join(tmpdir(), 'kobe-etcd-')), (it) => rmSync(it, { recursive: true }))
  const hosts = new Map<string, Host>()
  const voter = (): Host => [...hosts.values()].findLast((host) => host.serving && isRunning(host))!
  const hostOf = ({ peerURLs }: ListedMember): Host =>
    [...hosts.values()].findLast(({ peer }) => peerURLs.includes(peer))!
  const list = async () => (await call<{ members: ListedMember[] }>(voter(), 'cluster/member/list')).members
  const idOf = async (host: Host) => (await list()).find((member) => hostOf(member) === host)?.ID

  async function allocate(name: string): Promise<Host> {
    const [client, peer] = await freePorts()
    const address = machines?.addressOf(name) ?? '127.0.0.1'
    hosts.set(name, { name, client: `http://127.0.0.1:${client}`, peer: `http://${address}:${peer}`, serving: false })
    return hosts.get(name)!
  }
  function tlsFlags({ name, client }: Host): object {
    if (machines === undefined) return {}
    const { ca, server } = machines.certificates
    const file = (extension: string, pem: string): string => {
      writeFileSync(join(dir, `${name}.${extension}`), pem)
      return join(dir, `${name}.${extension}`)
    }
    return {
      'listen-client-urls': `${client},https://${machines.addressOf(name)}:${machines.port}`,
      'cert-file': file('crt', server.cert),
      'key-file': file('key', server.key),
      'trusted-ca-file': file('ca', ca),
      'client-cert-auth': true,
    }
  }
  async function kill(name: string): Promise<void> {
    const host = hosts.get(name)!
    host.serving = false
    host.process?.child.kill('SIGKILL')
    await host.process?.exited
  }
  async function boot(host: Host, peers: readonly Host[], state: 'new' | 'existing'): Promise<void> {
    cleanup.defer(() => kill(host.name))
    const flags = {
      name: host.name,
      'data-dir': join(dir, host.name),
      'listen-client-urls': host.client,
      'advertise-client-urls': host.client,
      'listen-peer-urls': host.peer,
      'initial-advertise-peer-urls': host.peer,
      'initial-cluster': peers.map(({ name, peer }) => `${name}=${peer}`).join(),
      'initial-cluster-state': state,
      'pre-vote': true,
      ...tlsFlags(host),
    }
    const process = start(
      join(kubernetesDir()!, 'bin/etcd'),
      Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`),
    )
    host.process = process
    await eventually(`${host.name} serves`, PATIENCE_MS, async () => {
      if (!process.output().includes('ready to serve client requests')) throw new Error(process.output().slice(-500))
      return true
    })
  }

  for (const name of names) (await allocate(name)).serving = true
  await Promise.all([...hosts.values()].map((host, _, all) => boot(host, all, 'new')))

  return {
    kill,
    /** A voter is healthy if it answers a quorum read; a learner cannot, and only has to run. */
    async members() {
      const probes = (await list()).map(async (member) => {
        const host = hostOf(member)
        const probe = member.isLearner
          ? call(host, 'maintenance/status')
          : call(host, 'kv/range', { key: btoa('health') })
        return {
          name: host.name,
          voter: !member.isLearner,
          healthy: await probe.then(
            () => true,
            () => false,
          ),
        }
      })
      return await Promise.all(probes)
    },
    /** The voters, and whether the process of each runs. Unlike `members`, it is not disturbed by an election. */
    async voters() {
      const voters = (await eventually('etcd lists its members', PATIENCE_MS, list)).filter((one) => !one.isLearner)
      return voters.map(hostOf).map((host) => ({ name: host.name, runs: isRunning(host) }))
    },
    async addLearner(name: string): Promise<void> {
      const host = await allocate(name)
      // etcd refuses until all members have been connected for 5 s.
      const { members } = await eventually(`etcd admits ${name}`, PATIENCE_MS, () =>
        call<{ members: ListedMember[] }>(voter(), 'cluster/member/add', { peerURLs: [host.peer], isLearner: true }),
      )
      await boot(host, members.map(hostOf), 'existing')
    },
    async promote(name: string): Promise<void> {
      const host = hosts.get(name)!
      await eventually(
        `${name} has caught up`,
        PATIENCE_MS,
        async () => await call(voter(), 'cluster/member/promote', { ID: await idOf(host) }),
      )
      await eventually(`${name} votes`, PATIENCE_MS, () => call(host, 'kv/range', { key: btoa('health') }))
      host.serving = true
    },
    /** Hands over leadership first, which saves an election. */
    async remove(name: string): Promise<void> {
      const host = hosts.get(name)!
      host.serving = false
      const ID = await idOf(host)
      if (ID === undefined) return
      const { leader } = await call<{ leader: string }>(voter(), 'maintenance/status')
      if (leader === ID) await call(host, 'maintenance/transfer-leadership', { targetID: await idOf(voter()) })
      await call(voter(), 'cluster/member/remove', { ID })
    },
    async put(key: string): Promise<void> {
      await call(voter(), 'kv/put', { key: btoa(key) })
    },
    async countKeys(): Promise<number> {
      const all = { key: btoa('\0'), range_end: btoa('\0'), count_only: true }
      return Number((await call<{ count?: string }>(voter(), 'kv/range', all)).count ?? 0)
    },
  }
}
