/** Operator processes with the chart's arguments and rights, on a real API server: certificates and what clients are told. */
import { hostname } from 'node:os'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { SECRETS } from '../../../src/api/builtin/core.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { createPki } from '../../../src/embedded-kubernetes/control-plane/index.ts'
import { type ClosableKubeClient, createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { secretText } from '../../../src/kube/secret-data.ts'
import { issueFrom, isUsable } from '../../../src/operator/tls/serving-certificate.ts'
import { refreshCertificatesEverySecond } from '../../support/harness/fast-refresh.ts'
import { deployChart, NAMESPACE, startReplica } from '../../support/harness/helm.ts'
import { type RealPair, startRealPair } from '../../support/harness/real-pair.ts'
import { needs } from '../../support/needs.ts'
import { eventually } from '../../support/run.ts'
import { type AdminTarget, callApi } from './support.ts'

const PUBLIC = 'kobe.example.com'

describe.runIf(needs('kubectl', 'kubernetes'))('stateless replicas', () => {
  let host: RealPair
  let client: ClosableKubeClient
  beforeAll(async () => {
    host = await startRealPair()
    client = createKubeClient({ kubeconfigPath: host.kubeconfigPath })
  })
  afterAll(async () => {
    client.close()
    await host.stop()
  })

  beforeEach(refreshCertificatesEverySecond)

  const ref = (name: string) => ({ namespace: NAMESPACE, name })
  const value = async (name: string, key: string) => secretText(await client.get(SECRETS, ref(name)), key)!
  const edit = (name: string, body: object) => client.patch(SECRETS, ref(name), { type: 'merge', body })
  const target = async (): Promise<AdminTarget> => JSON.parse(await value('kobe-admin', 'config.json')).targets.kobe
  const soon = <T>(what: string, check: () => Promise<T | false>) => eventually(what, 60_000, check)
  const call = (port: number, name: string, { token, ca_data: ca }: AdminTarget) =>
    callApi({ host: '127.0.0.1', port, name, token, ca })
  const replica = async () => {
    const started = await startReplica(host)
    onTestFinished(started.stop)
    return started
  }

  test('two that start at once share one CA and token; a deleted CA is restored, a removed token replaced', async () => {
    await deployChart(host.kubeconfigPath)
    const ports = await Promise.all([1, 2].map(async () => (await replica()).serving()))
    const first = await target()
    expect(first.endpoint).toBe('https://localhost:7443')
    for (const port of ports) await call(port, 'localhost', first)
    await client.delete(SECRETS, ref('kobe-ca'))
    await edit('kobe-admin', { data: { token: null } })
    await soon('there is a new token', async () => (await target()).token !== first.token)
    expect(await soon('the CA is restored', () => value('kobe-ca', 'ca.crt'))).toBe(first.ca_data)
    await soon('the new token works', async () => call(ports[0]!, 'localhost', await target()))
    await expect(call(ports[0]!, 'localhost', first)).rejects.toThrow('401')
  })

  test('an Ingress gets a certificate from that CA, which a leader with old settings leaves published', async () => {
    await deployChart(host.kubeconfigPath, 'publicUrl=https://old.example.com', 'ingress.enabled=true')
    await (await replica()).serving()
    const before = await target()
    await deployChart(host.kubeconfigPath, `publicUrl=https://${PUBLIC}`, 'ingress.enabled=true')
    await call(await (await replica()).serving(), PUBLIC, before)
    const policy = `/apis/kobe.kunobi.ninja/v1alpha1/namespaces/${NAMESPACE}/accesspolicies/kobe-admin`
    await client.raw('DELETE', policy)
    await soon('the old leader has published again', () => client.raw('GET', policy))
    const [cert, key] = [await value('kobe-ingress-tls', 'tls.crt'), await value('kobe-ingress-tls', 'tls.key')]
    expect(isUsable({ ca: before.ca_data!, cert, key }, [PUBLIC], Date.now())).toBe(true)
    expect(await target()).toEqual({ ...before, endpoint: `https://${PUBLIC}` })
  })

  test('a given certificate is awaited, renewed without a restart, and kept if its successor is unusable', async () => {
    const issue = async (name: string) => {
      const { ca, cert, key } = await issueFrom(
        await createPki({ commonName: 'company', hosts: [] }),
        [name],
        Date.now(),
      )
      return { 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key }
    }
    const own = await target()
    await deployChart(host.kubeconfigPath, `publicUrl=https://${PUBLIC}`, 'tls.source=secret', 'tls.secretName=given')
    const running = await replica()
    await soon('it says what it waits for', async () => running.output().includes('waiting for the Secret'))
    await client.create(SECRETS, { metadata: ref('given'), stringData: await issue(PUBLIC) })
    const port = await running.serving()
    await call(port, PUBLIC, await target())
    await call(port, 'kobe.kobe-system.svc', own)

    const renewed = await issue(PUBLIC)
    await edit('given', { stringData: renewed })
    await soon('clients get the new CA', async () => (await target()).ca_data === renewed['ca.crt'])
    await edit('given', { stringData: await issue('other.example.com') })
    await expect((await replica()).serving()).rejects.toThrow(`is not valid for ${PUBLIC}`)
    await soon('it says why', async () => running.output().includes(`is not valid for ${PUBLIC}`))
    await call(port, PUBLIC, { ...own, ca_data: renewed['ca.crt'] })
  })

  test('the leader resigns as soon as its pod is deleted, and goes on serving', async () => {
    await deployChart(host.kubeconfigPath)
    const spec = { serviceAccountName: 'kobe-operator', containers: [{ name: 'operator', image: 'kobe' }] }
    await client.create(PODS, { metadata: { ...ref(hostname()), finalizers: ['example.com/hold'] }, spec })
    const running = await replica()
    await soon('it leads', async () => running.output().includes('started leading'))
    await client.delete(PODS, ref(hostname()))
    await soon('it has resigned', async () => running.output().includes('stopped leading'))
    await call(await running.serving(), 'localhost', await target())
  })

  test('behind a publicly trusted certificate, clients get no CA', async () => {
    await deployChart(host.kubeconfigPath, `publicUrl=https://${PUBLIC}`, 'tls.source=offload')
    await (await replica()).serving()
    expect(await target()).toEqual({ endpoint: `https://${PUBLIC}`, token: expect.any(String) })
  })
})
