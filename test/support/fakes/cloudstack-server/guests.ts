/** What runs inside the VMs of the test CloudStack, on loopback addresses: SSH servers, etcd and probe endpoints. */
import { execFile } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createSecureServer } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import ssh2 from 'ssh2'
import { assetsDir } from '../../../../scripts/assets/kubernetes.ts'
import { trackSockets } from '../../../../src/net/track-sockets.ts'
import { createTestCertificates } from '../../fixtures/certificates.ts'
import { freePorts } from '../../harness/real-pair.ts'
import { type Running, start } from '../../run.ts'
import type { TestVm } from './cloud.ts'

export const ETCD_ADDRESSES = ['127.0.0.1', '127.0.0.2', '127.0.0.3']

export function sshKey() {
  const pair = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const pem = String(pair.privateKey.export({ type: 'sec1', format: 'pem' }))
  const parsed = ssh2.utils.parseKey(pem)
  if (parsed instanceof Error) throw parsed
  return { pem, blob: parsed.getPublicSSH(), line: `${parsed.type} ${parsed.getPublicSSH().toString('base64')}` }
}

export async function createGuests(cleanup: AsyncDisposableStack) {
  const dir = cleanup.adopt(mkdtempSync(join(tmpdir(), 'kobe-guests-')), (it) => rmSync(it, { recursive: true }))
  const { ca, client, server } = await createTestCertificates(undefined, ETCD_ADDRESSES)
  const files = {
    'ca.crt': ca,
    'healthcheck-client.crt': client.cert,
    'healthcheck-client.key': client.key,
    'server.crt': server.cert,
    'server.key': server.key,
    // Commands run as the user of the test.
    sudo: '#!/bin/sh\nshift\nexec "$@"\n',
  }
  for (const [name, content] of Object.entries(files)) writeFileSync(join(dir, name), content, { mode: 0o700 })
  const userKey = sshKey()

  /** Sets the VM's forwarded port. Commands run in a real shell, with a home directory for each VM. */
  async function startSsh(vm: TestVm, hostKey = sshKey()) {
    const home = join(dir, vm.id)
    mkdirSync(home, { recursive: true })
    writeFileSync(join(home, 'hostname'), vm.name)
    const options = { cwd: home, env: { HOME: home, PATH: `${dir}:${process.env['PATH']}` } }
    const commands: string[] = []
    const sshd = new ssh2.Server({ hostKeys: [hostKey.pem] }, (connection) => {
      connection.on('error', () => connection.end())
      connection.on('authentication', (attempt) => {
        const isKnown = attempt.method === 'publickey' && attempt.key.data.equals(userKey.blob)
        return isKnown && attempt.username === 'cloud' ? attempt.accept() : attempt.reject(['publickey'])
      })
      connection.on('session', (acceptSession) =>
        acceptSession().on('exec', (accept, _reject, { command }) => {
          const channel = accept()
          commands.push(command)
          execFile('sh', ['-c', command], options, (error, stdout, stderr) => {
            channel.stderr.write(stderr)
            channel.exit(Number(error?.code ?? 0))
            channel.end(stdout)
          })
        }),
      )
    })
    await once(sshd.listen(0, '127.0.0.1'), 'listening')
    cleanup.defer(() => {
      sshd.close()
    })
    vm.sshPort = (sshd.address() as AddressInfo).port
    return { home, commands, hostKey, knownHost: `[127.0.0.1]:${vm.sshPort} ${hostKey.line}` }
  }

  /** Stands in for healthy API servers and etcd members. Resolves with its port. */
  async function startProbeStub(members: () => readonly string[] = () => []): Promise<number> {
    const stub = createSecureServer({ ...server, allowHTTP1: true }, async (request, response) => {
      // An answer before the end of the request resets the stream, which curl reports as an error.
      await new Promise((resolve) => request.resume().on('end', resolve))
      const { url } = request
      if (url === '/etcdserverpb.Cluster/MemberList') {
        // The members of the response and the name of a member are both field 2.
        const second = (bytes: Iterable<number>) => [0x12, [...bytes].length, ...bytes]
        const message = members().flatMap((name) => second(second(Buffer.from(name))))
        response.addTrailers({ 'grpc-status': '0' })
        response.end(Buffer.from([0, 0, 0, 0, message.length, ...message]))
        return
      }
      const list = { members: members().map((name) => ({ name, peerURLs: [] })) }
      response.end(url === '/readyz' ? 'ok' : JSON.stringify(url === '/health' ? { health: 'true' } : list))
    })
    await once(stub.listen(0, '127.0.0.1'), 'listening')
    const destroySockets = trackSockets(stub)
    cleanup.defer(() => {
      stub.close()
      destroySockets()
    })
    return (stub.address() as AddressInfo).port
  }

  /** A real etcd member for each VM, at its address. With https it demands a client certificate. */
  async function startEtcd(vms: readonly TestVm[], scheme: 'http' | 'https' = 'https', more: object = {}) {
    const [port, peerPort] = await freePorts()
    const running = new Map<TestVm, Running>()
    const peerUrl = ({ address }: TestVm) => `http://${address}:${peerPort}`
    const tls = {
      'cert-file': 'server.crt',
      'key-file': 'server.key',
      'trusted-ca-file': 'ca.crt',
      'client-cert-auth': true,
    }
    async function power(vm: TestVm, on: boolean): Promise<void> {
      running.get(vm)?.child.kill('SIGKILL')
      await running.get(vm)?.exited
      const flags = {
        name: vm.id,
        'initial-cluster': vms.map((one) => `${one.id}=${peerUrl(one)}`).join(),
        'listen-peer-urls': peerUrl(vm),
        'initial-advertise-peer-urls': peerUrl(vm),
        'listen-client-urls': `${scheme}://${vm.address}:${port}`,
        'advertise-client-urls': `${scheme}://${vm.address}:${port}`,
        ...(scheme === 'https' && tls),
        ...more,
      }
      const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
      if (on) running.set(vm, start(join(assetsDir()!, 'etcd'), args, { cwd: dir }))
    }
    for (const vm of vms) {
      cleanup.defer(() => power(vm, false))
      await power(vm, true)
    }
    return { port, power }
  }

  return {
    dir,
    userKey,
    etcdSecret: { 'ca.crt': ca, 'tls.crt': client.cert, 'tls.key': client.key },
    startSsh,
    startProbeStub,
    startEtcd,
  }
}
