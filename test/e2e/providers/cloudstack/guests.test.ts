/** What the provider does on the VMs themselves: probing etcd, and running commands over SSH. */
import { createHmac } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { findLeader, listMembers, moveLeader } from '../../../../src/net/etcd.ts'
import { createGuests, ETCD_ADDRESSES, sshKey } from '../../../support/fakes/cloudstack-server/guests.ts'
import { startFixture, testCleanup } from '../../../support/fakes/cloudstack-server/provider-fixture.ts'
import { createTestCertificates } from '../../../support/fixtures/certificates.ts'
import { needs } from '../../../support/needs.ts'

const PATIENT = { timeout: 50_000 }

async function setUp(count: number) {
  const cleanup = testCleanup()
  const fixture = await startFixture(cleanup)
  const guests = await createGuests(cleanup)
  const cluster = fixture.cloud.addCluster('prod', 'ExternalManaged')
  const vms = ETCD_ADDRESSES.slice(0, count).map((address, index) =>
    fixture.cloud.addVm(cluster, `prod-control-${index}`, { address }),
  )
  const hosts = await Promise.all(vms.map((vm) => guests.startSsh(vm)))
  const sshWith = async (knownHosts = hosts.map(({ knownHost }) => knownHost).join('\n')) => ({
    secretRef: await fixture.secret({ 'ssh-privatekey': guests.userKey.pem, known_hosts: knownHosts }),
    etcdCertificateDir: guests.dir,
  })
  const members = async (settings: object) =>
    (await fixture.open().etcdHealth(fixture.targetOf(cluster, settings))).members
  return { ...fixture, guests, cluster, vms, hosts, sshWith, members }
}

describe.runIf(needs('kubernetes'))('a real etcd', () => {
  test('each member is asked, with a client certificate or over SSH', async () => {
    const { guests, vms, cluster, secret, sshWith, members } = await setUp(3)
    const etcd = await guests.startEtcd(vms)
    const ways = [{ etcdSecretRef: await secret(guests.etcdSecret) }, { ssh: await sshWith() }]
    const healthy = async (way: object) => {
      const all = await members({ ...way, etcdPort: etcd.port })
      return vms.map(({ id }) => all.find(({ machineId, voter }) => machineId === id && voter)?.healthy)
    }
    for (const way of ways) await expect.poll(() => healthy(way), PATIENT).toEqual([true, true, true])

    const { ca, client } = await createTestCertificates()
    for (const wrong of [{ 'ca.crt': ca }, { 'tls.crt': client.cert, 'tls.key': client.key }, { 'tls.key': 'junk' }])
      expect(await healthy({ etcdSecretRef: await secret({ ...guests.etcdSecret, ...wrong }) })).not.toContain(true)

    cluster.vms.pop()
    const listed = await members({ ...ways[0], etcdPort: etcd.port })
    expect(listed.filter(({ machineId }) => machineId === undefined)).toMatchObject([{ voter: true, healthy: false }])
    cluster.vms = vms

    await etcd.power(vms[0]!, false)
    for (const way of ways) await expect.poll(() => healthy(way), PATIENT).toEqual([false, true, true])
  })

  test('a client certificate is enough where the JSON gateway is off', async () => {
    const { guests, vms, secret, members } = await setUp(1)
    const { port: etcdPort } = await guests.startEtcd(vms, 'https', { 'enable-grpc-gateway': false })
    const settings = { etcdSecretRef: await secret(guests.etcdSecret), etcdPort }
    await expect.poll(() => members(settings), PATIENT).toMatchObject([{ healthy: true, voter: true }])
    const { 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key } = guests.etcdSecret
    const access = { endpoints: [`https://${vms[0]!.address}:${etcdPort}`], tls: { ca, cert, key } }
    expect(await listMembers(access)).toMatchObject([{ ID: await findLeader(access), name: vms[0]!.id }])
    await expect(moveLeader(access, '1')).rejects.toThrow('bad leader transferee')
  })

  test("CloudStack's external etcd, which has no TLS, is asked over SSH", async () => {
    const { guests, vms, sshWith, members } = await setUp(1)
    const { port } = await guests.startEtcd(vms, 'http')
    const ssh = { ...(await sshWith()), etcdCertificateDir: join(guests.dir, 'none') }
    await expect.poll(() => members({ ssh, etcdPort: port }), PATIENT).toMatchObject([{ healthy: true }])
  })
})

describe('SSH', () => {
  test('each VM is reached through its own port forwarding rule', async () => {
    const { guests, cluster, vms, hosts, sshWith, open, targetOf } = await setUp(3)
    cluster.vms.reverse()
    const target = targetOf(cluster, { ssh: await sshWith(), apiServerPort: await guests.startProbeStub() })
    expect(await open().serves(target, vms[0]!.id)).toBe(true)
    expect(hosts.map(({ commands }) => commands.length)).toEqual([1, 0, 0])
  })

  test('nothing runs on a host whose key is unknown, different or revoked; hashed names work', async () => {
    const { guests, hosts, sshWith, members } = await setUp(1)
    const etcdPort = await guests.startProbeStub(() => ['prod-control-0'])
    const said = async (knownHosts: string) => (await members({ ssh: await sshWith(knownHosts), etcdPort }))[0]!.message
    const { knownHost, hostKey, commands } = hosts[0]!
    expect(await said(`other ${hostKey.line}`)).toContain('lists neither')
    expect(await said(`${knownHost}\n@revoked * ${hostKey.line}`)).toContain('lists neither')
    expect(await said(`prod-control-0 ${sshKey().line}`)).toContain('the host key does not match')
    expect(commands).toEqual([])
    const hash = createHmac('sha1', 'salt').update(knownHost.split(' ')[0]!).digest('base64')
    expect(await said(`|1|${btoa('salt')}|${hash} ${hostKey.line}`)).toBe('healthy')
  })

  test('an upgrade command gets its words as they are, reports its failure, and succeeds only once', async () => {
    const { cluster, vms, hosts, sshWith, open, targetOf } = await setUp(1)
    const upgradeCommand = ['sh', '-c', 'echo "$0 $*" >>calls; cat packages', "it's $HOME"]
    const target = targetOf(cluster, { ssh: { ...(await sshWith()), upgradeCommand } })
    const step = () => open().clusterUpgradeStep(target, vms[0]!.id, 'v1.37.0')
    await expect
      .poll(() => step().catch(String), PATIENT)
      .toMatch(/failed on prod-control-0: exit code 1; see \S+cluster-v1.37.0.log$/)
    writeFileSync(join(hosts[0]!.home, 'packages'), '')
    await expect.poll(step, PATIENT).toEqual({ done: true })
    expect(await step()).toEqual({ done: true })
    expect(readFileSync(join(hosts[0]!.home, 'calls'), 'utf8')).toBe("it's $HOME cluster v1.37.0\n".repeat(2))
  })
})
