/** Certificates and CAs that end while Kobe runs, as clients and administrators meet them. */
import { X509Certificate } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { CONFIG_MAPS, SECRETS } from '../../../src/api/builtin/core.ts'
import { createPki } from '../../../src/embedded-kubernetes/control-plane/index.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { secretText } from '../../../src/kube/secret-data.ts'
import { certificatesIn } from '../../../src/operator/tls/authority/authority.ts'
import { issueFrom, isUsable } from '../../../src/operator/tls/serving-certificate.ts'
import { refreshCertificatesEverySecond } from '../../support/harness/fast-refresh.ts'
import { deployChart, NAMESPACE, startReplica } from '../../support/harness/helm.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { startRealPair } from '../../support/harness/real-pair.ts'
import { shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl } from '../../support/run.ts'
import { callApi, commandsUnder } from '../install/support.ts'

const DAY_MS = 86_400_000
const soon = <T>(what: string, check: () => Promise<T | false>) => eventually(what, 60_000, check)

// The first test sets options of its own, and so keeps the real interval.
beforeEach(refreshCertificatesEverySecond)

function newKobe(): TestKobe {
  const kobe = createTestKobe()
  onTestFinished(() => kobe.dispose())
  mkdirSync(join(kobe.stateDir, 'tls'), { recursive: true })
  write(kobe, '.kobe-state', '')
  return kobe
}

const read = (kobe: TestKobe, path: string): string => readFileSync(join(kobe.stateDir, path), 'utf8')
const write = (kobe: TestKobe, path: string, text: string): void => writeFileSync(join(kobe.stateDir, path), text)

function get(kobe: TestKobe, path: string, ca: string): Promise<string> {
  const { httpsEndpoint, token } = JSON.parse(read(kobe, 'client.json'))
  return callApi({ host: '127.0.0.1', port: new URL(httpsEndpoint).port, path, token, ca })
}

const daysLeft = (metrics: string, certificate: string): number =>
  Math.round(Number(metrics.split(`remaining_seconds{certificate="${certificate}"} `)[1]?.split('\n')[0]) / 86_400)

describe.runIf(needs('kubectl'))('kobe up', { timeout: 240_000 }, () => {
  test('a serving certificate that ends is renewed without a restart, from the same CA', async () => {
    const kobe = newKobe()
    // The clock of `kobe up` is a year and a day behind until it gets the signal.
    const clock = `if (process.argv.includes('up')) {
      const now = Date.now
      Date.now = () => now() - ${366 * DAY_MS}
      process.on('SIGUSR2', () => { Date.now = now })
    }`
    write(kobe, 'clock.cjs', clock)
    kobe.env['NODE_OPTIONS'] = `--require=${join(kobe.stateDir, 'clock.cjs')}`
    const up = await kobe.up(['--no-pool'])
    const ca = read(kobe, 'tls/ca.crt')
    await expect(get(kobe, '/readyz', ca)).rejects.toMatchObject({ code: 'CERT_HAS_EXPIRED' })
    up.child.kill('SIGUSR2')
    const metrics = await soon('clients connect', () => get(kobe, '/metrics', ca))
    expect(['serving', 'ca', 'host'].map((name) => daysLeft(metrics, name))).toEqual([365, 3284, 3284])
    expect(kobe.log()).toContain('serving a new certificate')
  })

  test('a CA with 29 days left is trusted beside its successor, until the time that is asked for', async () => {
    const kobe = newKobe()
    const { caCert: old, caKey } = await createPki({ hosts: [], validDays: 29 })
    write(kobe, 'tls/ca.crt', old)
    write(kobe, 'tls/ca.key', caKey)
    const up = await kobe.up()
    for (const said of [up.output(), kobe.log()]) expect(said).toContain('Both CAs are trusted until')
    expect(daysLeft(await get(kobe, '/metrics', old), 'ca')).toBe(29)
    const { kubeconfigPath } = await kobe.json<{ kubeconfigPath: string }>('lease', 'ci-small')
    await kubectl(kubeconfigPath, ['create', 'configmap', 'work'], { env: kobe.env })

    await shellOk(kobe, commandsUnder('../reference/certificates.md', 'Replace the CA now').replace('720h', '1s'))
    const [, next = ''] = certificatesIn(JSON.parse(read(kobe, 'client.json')).ca)
    await soon('the new CA signs', () => get(kobe, '/readyz', next))
    await expect(get(kobe, '/readyz', old)).rejects.toThrow('unable to verify')
    expect(await kubectl(kubeconfigPath, ['get', 'configmaps'], { env: kobe.env })).toContain('work')
    expect(up.output()).toContain('was replaced by its successor')
    await soon('the old CA retires', async () => JSON.parse(read(kobe, 'client.json')).ca === next)
    expect(read(kobe, 'tls/ca.crt')).toBe(next)
  })

  test("a user's certificate is warned about, left alone, and reloaded when it is renewed", async () => {
    const kobe = newKobe()
    const company = await createPki({ hosts: [] })
    const provide = async (days: number): Promise<string> => {
      const { cert, key } = await issueFrom(company, [], Date.now() + (days - 365) * DAY_MS)
      write(kobe, 'mine.pem', cert + key)
      return cert + key
    }
    const ending = await provide(5)
    const up = await kobe.up(['--no-pool', '--tls-cert=.kobe/mine.pem', '--tls-key=.kobe/mine.pem'])
    expect(up.output()).toContain(`only until ${new X509Certificate(ending).validToDate.toISOString().slice(0, 19)}`)
    const left = async () => daysLeft(await get(kobe, '/metrics', company.caCert), 'provided')
    expect([await left(), read(kobe, 'mine.pem')]).toEqual([5, ending])
    await provide(90)
    await soon('the renewed one is served', async () => (await left()) === 90)
  })
})

test.runIf(needs('kubectl', 'kubernetes'))(
  'two stateless replicas replace their CA together',
  { timeout: 400_000 },
  async () => {
    const host = await startRealPair()
    const client = createKubeClient({ kubeconfigPath: host.kubeconfigPath })
    onTestFinished(() => host.stop().finally(() => client.close()))
    const name = 'kobe.example.com'
    await deployChart(host.kubeconfigPath, `publicUrl=https://${name}`, 'ingress.enabled=true')
    const replicas = await Promise.all([1, 2].map(() => startReplica(host)))
    for (const { stop } of replicas) onTestFinished(stop)
    const ports = await Promise.all(replicas.map((replica) => replica.serving()))
    const ref = (name: string) => ({ namespace: NAMESPACE, name })
    const value = async (name: string, key: string) => secretText(await client.get(SECRETS, ref(name)), key) ?? ''
    const edit = (stringData: object) => client.patch(SECRETS, ref('kobe-ca'), { type: 'merge', body: { stringData } })
    const token = await soon('the token of the metrics exists', () =>
      value('kobe-metrics', 'token').catch(() => false as const),
    )
    const connect = (ca: string) =>
      Promise.all(ports.map((port) => callApi({ host: '127.0.0.1', port, name, path: '/metrics', token, ca })))
    const log = () => replicas.map((replica) => replica.output()).join('')
    const published = (ca: string) =>
      soon('every copy follows the Secret', async () => {
        const [cert, key] = [await value('kobe-ingress-tls', 'tls.crt'), await value('kobe-ingress-tls', 'tls.key')]
        const copies = [
          (await client.get(CONFIG_MAPS, ref('kobe-client'))).data?.['ca.crt'],
          JSON.parse(await value('kobe-admin', 'config.json')).targets.kobe.ca_data,
          await value('kobe-ingress-tls', 'ca.crt'),
        ]
        return copies.every((copy) => copy === ca) && isUsable({ ca, cert, key }, [name], Date.now())
      })

    const old = await value('kobe-ca', 'ca.crt')
    await shellOk(newKobe(), commandsUnder('../reference/certificates.md', 'Replace the CA under'), {
      KUBECONFIG: host.kubeconfigPath,
    })
    await soon('the replacement is logged', async () => log().includes('Both CAs are trusted until'))
    const [, next = ''] = certificatesIn(await value('kobe-ca', 'ca.crt'))
    await published(old + next)
    await soon('both count down', async () => (await connect(old)).every((metrics) => daysLeft(metrics, 'ca') === 30))

    await edit({ rotate: '1s' })
    await soon('both serve from the successor', async () => (await connect(old + next)) && connect(next))
    await published(next)

    const expired = await createPki({ hosts: [], validDays: 0 })
    await edit({ 'ca.crt': expired.caCert, 'ca.key': expired.caKey })
    await soon('the expired CA is reported', async () => log().includes('because it has expired'))
    const fresh = await value('kobe-ca', 'ca.crt')
    await soon('both serve from a new CA', () => connect(fresh))
    await client.delete(SECRETS, ref('kobe-ca'))
    expect(await soon('the Secret is restored', () => value('kobe-ca', 'ca.crt'))).toBe(fresh)
  },
)
