/** `kobe doctor` on the chart's objects and a real API server, and beside `kobe up`. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { SECRETS } from '../../../src/api/builtin/core.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { CLUSTER_LEASES } from '../../../src/api/v1alpha1/resources.ts'
import type { Finding } from '../../../src/core/doctor/finding.ts'
import { type ClosableKubeClient, createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { secretText } from '../../../src/kube/secret-data.ts'
import { reviewRights } from '../../../src/operator/doctor/examination.ts'
import { startIssuer } from '../../support/fakes/oidc-issuer.ts'
import { createTestCertificates } from '../../support/fixtures/certificates.ts'
import { dropStatusField } from '../../support/fixtures/older-crd.ts'
import { deployChart, NAMESPACE, type Replica, startReplica } from '../../support/harness/helm.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { type RealPair, startRealPair } from '../../support/harness/real-pair.ts'
import { needs } from '../../support/needs.ts'
import { kubectl } from '../../support/run.ts'
import { say } from '../../support/say.ts'
import { commandsUnder } from './support.ts'

const DAY_MS = 86_400_000
const POLL = { timeout: 90_000, interval: 500 }

/** The exit code, and a line for each finding that needs attention. */
async function doctor(kobe: TestKobe, ...args: string[]) {
  const { code, stdout, stderr } = await kobe.cli('doctor', '-o', 'json', ...args)
  expect(stdout, stderr).not.toBe('')
  const findings: Finding[] = JSON.parse(stdout).findings
  const problems = findings.filter(({ result }) => result !== 'ok' && result !== 'note')
  expect(problems.filter(({ fix }) => !fix)).toEqual([])
  return { code, problems: problems.map(({ result, subject, message }) => `${result} ${subject}: ${message}`) }
}

const saying = (...patterns: RegExp[]) => patterns.map((pattern) => expect.stringMatching(pattern))

describe.runIf(needs('kubectl', 'kubernetes'))('kobe doctor on a Helm release', { timeout: 240_000 }, () => {
  const cleanup = new AsyncDisposableStack()
  let host: RealPair
  let client: ClosableKubeClient
  let kobe: TestKobe
  let replica: Replica
  let viaOperator: string[]
  let viaHost: string[]
  const ask = (line: string, input?: object) =>
    kubectl(host.kubeconfigPath, ['-n', NAMESPACE, ...line.split(' ')], input ? { input: JSON.stringify(input) } : {})
  const setPodStatus = (status: object) =>
    client.patch(
      PODS,
      { namespace: NAMESPACE, name: 'kobe-1' },
      { type: 'merge', body: { status } },
      { subresource: 'status' },
    )
  const certificate = async (endsInMs: number) => {
    const { ca, server } = await createTestCertificates(endsInMs)
    return { 'ca.crt': ca, 'tls.crt': server.cert, 'tls.key': server.key }
  }

  beforeAll(async () => {
    host = cleanup.adopt(await startRealPair({ flags: ['--allow-privileged'] }), (it) => it.stop())
    client = cleanup.adopt(createKubeClient({ kubeconfigPath: host.kubeconfigPath }), (it) => it.close())
    kobe = cleanup.adopt(createTestKobe(), (it) => it.dispose())
    await deployChart(host.kubeconfigPath, 'publicUrl=https://127.0.0.1', 'tls.source=secret', 'tls.secretName=given')
    const metadata = { namespace: NAMESPACE, name: 'given' }
    await client.create(SECRETS, { metadata, stringData: await certificate(90 * DAY_MS) })
    const spec = { size: 0, cluster: { version: 'v1.34.3+k3s1' } }
    await ask('apply -f -', {
      apiVersion: 'kobe.kunobi.ninja/v1alpha1',
      kind: 'ClusterPool',
      metadata: { name: 'ci' },
      spec,
    })
    // This API server has no controllers and no nodes, so the test plays them for one pod.
    const labels = 'app.kubernetes.io/name=kobe,app.kubernetes.io/component=operator'
    await ask(`run kobe-1 --image=kobe --labels=${labels} --overrides={"spec":{"serviceAccountName":"kobe-operator"}}`)
    await setPodStatus({ conditions: [{ type: 'Ready', status: 'True' }] })
    replica = cleanup.adopt(await startReplica(host), (it) => it.stop())
    const port = await replica.serving()
    const read = async (name: string, key: string) => {
      const path = join(kobe.dir, key)
      writeFileSync(path, secretText(await client.get(SECRETS, { namespace: NAMESPACE, name }), key)!)
      return path
    }
    const [ca, token] = [await read('kobe-ca', 'ca.crt'), await read('kobe-admin', 'token')]
    viaOperator = [`--endpoint=https://localhost:${port}`, `--ca=${ca}`, `--token-file=${token}`]
    viaHost = [`--kubeconfig=${host.kubeconfigPath}`]
  }, 240_000)
  afterAll(() => cleanup.disposeAsync())

  test('it exits with 0 on a sound installation, and changes nothing', async () => {
    expect(commandsUnder('helm.md', 'Check the installation')).toBe('kobe doctor\n')
    await expect.poll(() => doctor(kobe, ...viaOperator), POLL).toEqual({ code: 0, problems: [] })
    const versions = () =>
      ask('get secrets,configmaps,statefulsets,clusterpools -A -o=jsonpath={.items[*].metadata.resourceVersion}')
    const before = await versions()
    expect(await doctor(kobe, ...viaHost)).toEqual({ code: 0, problems: [] })
    expect(await kobe.cliOk('doctor', ...viaOperator)).toMatch(/^ok +rights +backend k3s: .*No problems found/ms)
    expect(await versions()).toBe(before)
  })

  test('an administrator has every right, and still needs the roles of vkobe members', async () => {
    const review = () =>
      reviewRights(client, { set: 'vkobe', namespace: NAMESPACE }, { signal: new AbortController().signal })
    expect(await review()).toMatchObject([{ result: 'error', fix: 'apply deploy/rbac/vkobe.yaml' }])
    for (const role of ['guest', 'syncer', 'reader'])
      await ask(`create clusterrole kobe-vkobe-${role} --verb=get --resource=pods`)
    expect(await review()).toMatchObject([{ result: 'ok' }])
  })

  test('it names a missing right, an outdated CRD, a certificate that ends within 30 days and a strict namespace', async () => {
    await ask('delete clusterrolebinding/kobe-member-volumes')
    await dropStatusField(client, CLUSTER_LEASES, 'binding')
    await ask('label --overwrite namespace/kobe-members pod-security.kubernetes.io/enforce=baseline')
    const body = { stringData: await certificate(29.5 * DAY_MS) }
    await client.patch(SECRETS, { namespace: NAMESPACE, name: 'given' }, { type: 'merge', body })
    const problems = saying(
      /^error backend k3s: the operator may not get persistentvolumes cluster-wide$/,
      /^error .*: the CRD clusterleases.kobe.kunobi.ninja is outdated: it lacks status.binding$/,
      /^warning .*: the certificate of .*--tls-secret ends in 30 days/,
      /^warning .*: the CA of .*--tls-secret ends in 30 days/,
      /^warning backend k3s: namespace kobe-members has the Pod Security level baseline/,
    )
    await expect.poll(() => doctor(kobe, ...viaOperator), { ...POLL, interval: 3000 }).toEqual({ code: 13, problems })
    expect(await doctor(kobe, ...viaHost)).toEqual({ code: 13, problems })
    say((await kobe.cli('doctor', ...viaOperator)).stdout)
  })

  test('without an operator it says what it could not check, and finds the cause with a kubeconfig', async () => {
    await replica.stop()
    await ask('delete rolebinding/kobe-operator')
    const terminated = { exitCode: 2, reason: 'Error', message: 'starting\nkobe: secrets "kobe-ca" is forbidden\n' }
    const container = {
      name: 'kobe-1',
      image: 'kobe',
      imageID: '',
      ready: false,
      restartCount: 3,
      lastState: { terminated },
    }
    const status = { conditions: [{ type: 'Ready', status: 'False' }], containerStatuses: [container] }
    await setPodStatus(status)
    expect(await doctor(kobe, ...viaOperator)).toEqual({
      code: 6,
      problems: saying(/^error API: /, /^unchecked .*rights, CRDs, certificates, pools and clusters were not checked/),
    })
    const { code, problems } = await doctor(kobe, ...viaHost)
    expect(code).toBe(13)
    expect(problems.slice(0, 3)).toEqual(
      saying(
        /^error leader: no replica has led/,
        /^error replicas: pod kobe-1 is not Ready: it exited with 2 .*secrets "kobe-ca" is forbidden$/,
        /^error operator: the operator may not .*get\/list\/watch\/create\/patch\/delete clusterleases.* in namespace kobe-system$/,
      ),
    )
  })
})

test.runIf(needs('kubectl'))(
  'kobe doctor finds `kobe up` sound, answers administrators only, and names faulty policies',
  async () => {
    const kobe = createTestKobe()
    onTestFinished(() => kobe.dispose())
    await kobe.up()
    await expect.poll(() => doctor(kobe), POLL).toEqual({ code: 0, problems: [] })
    expect(await doctor(kobe, '--kubeconfig', kobe.hostKubeconfig)).toEqual({
      code: 14,
      problems: saying(/^unchecked .*no ServiceAccount kobe-operator/, /^unchecked .*state directory/),
    })
    const token = 't'.repeat(40)
    const rules = [
      { pools: ['*'], maxTtl: '1h', maxConcurrentLeases: 1, clusters: [{ names: ['*'], verbs: ['view'] }] },
    ]
    const metadata = { name: 'developer', namespace: NAMESPACE }
    const spec = { auth: { token: { secretRef: metadata.name } }, rules }
    const items = [
      { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { token } },
      { apiVersion: 'kobe.kunobi.ninja/v1alpha1', kind: 'AccessPolicy', metadata, spec },
    ]
    await kubectl(kobe.hostKubeconfig, ['apply', '-f', '-'], {
      input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    })
    writeFileSync(join(kobe.dir, 'token'), token)
    await expect
      .poll(() => doctor(kobe, '--token-file=token'), POLL)
      .toEqual({
        code: 3,
        problems: saying(/^unchecked API: Only administrators/, /^unchecked all other checks/),
      })

    await using issuer = await startIssuer()
    const create = (name: string, auth: object, match?: object) =>
      kubectl(kobe.hostKubeconfig, ['create', '-f', '-'], {
        input: JSON.stringify({
          ...items[1],
          metadata: { ...metadata, name },
          spec: { auth, identity: '{comment}', rules: [{ ...rules[0], match }] },
        }),
      })
    // The keys are read from `jwksUrl`, so GitHub is never asked.
    const oidc = {
      issuer: 'https://token.actions.githubusercontent.com',
      jwksUrl: `${issuer.url}/jwks`,
      audience: ['kobe'],
    }
    const key = (comment: string, n: number) =>
      `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA${String(n).repeat(42)} ${comment}`
    await expect(create('half', { oidc }, { claim: 'ref' })).rejects.toThrow('either claim with value, or claims')
    await create('a', { oidc }, { claim: 'ref', value: 'refs/heads/main' })
    await create('b', { oidc: { ...oidc, jwksUrl: `${issuer.url}/none` } }, { claims: { repository: ['a/b'] } })
    await create('c', { token: { secretRef: 'none' } })
    await create('d', { ssh: { authorizedKeys: ['ubuntu@laptop', 'ubuntu@laptop', '', 'ada'].map(key) } })
    await expect
      .poll(() => doctor(kobe), POLL)
      .toEqual({
        code: 13,
        problems: saying(
          /^warning policy a: .*would admit every repository/,
          /^error policy b: the keys of its issuer cannot be read: .*404/,
          /^error policy c: the Secret .* is missing/,
          /^warning policy d: the SSH keys \S+, \S+ are all ubuntu@laptop/,
          /^warning policy d: SSH keys that lack a part of the identity \{comment\} are refused: \S+$/,
        ),
      })
  },
  240_000,
)
