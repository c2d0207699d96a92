/** Verified cleanups of k3s members on a real cluster. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { createK3sBackend } from '../../../../src/backends/k3s/k3s-backend.ts'
import type { CleanupResult } from '../../../../src/client/wait-for-receipt.ts'
import { type ClosableKubeClient, createKubeClient } from '../../../../src/kube/client/kube-client.ts'
import { systemClock } from '../../../../src/kube/clock.ts'
import { silentLog } from '../../../../src/kube/log.ts'
import { ownName, withOwnNames } from '../../../support/harness/given-cluster.ts'
import {
  API_ONLY,
  K3S_STEP_MS,
  K3S_TEST_MS,
  type K3sLease,
  type K3sWorld,
  k3sTemplate,
  localVolume,
  NAMESPACE,
  REACHES_SERVICES,
  startK3sWorld,
} from '../../../support/harness/k3s-world.ts'
import { createOperatorWorld, type LifeConfig } from '../../../support/harness/operator-world.ts'
import { cleanUpWithFaults, provenUids, receiptShape } from '../../../support/harness/receipts.ts'
import { needs } from '../../../support/needs.ts'
import { ROOT } from '../../../support/run.ts'
import { say } from '../../../support/say.ts'

const POLL = { timeout: K3S_STEP_MS, interval: 500 }
const HOLD = 'example.com/hold'
const UNHOLD = ['--type=merge', '-p={"metadata":{"finalizers":null}}']
const ON_DEMAND = { scaling: { minReady: 0, maxClusters: 1 } }
const ours = (kind: string, name: string, spec: object) => ({
  apiVersion: 'kobe.kunobi.ninja/v1alpha1',
  kind,
  metadata: { name, namespace: NAMESPACE },
  spec,
})
const configMap = (name: string, metadata = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: NAMESPACE, ...metadata },
})
const leaseOf = (name: string, poolRef: string, cleanupMode?: string) =>
  ours('ClusterLease', name, {
    poolRef,
    cleanupMode,
    ttl: '1h',
    requester: { type: 'local-admin', identity: 'local-admin' },
  })
const JOB = { job: { image: 'busybox:1.35', command: ['true'] } }

const DISK = localVolume('Retain', [HOLD])

describe.runIf(needs('kubectl', 'k3s'))('VerifiedDestroy with k3s', { timeout: K3S_TEST_MS }, () => {
  const MEMBER = 'pool-vault-1'
  let world: K3sWorld
  let lease: K3sLease
  let onHost: string[]
  beforeAll(async () => {
    world = await startK3sWorld()
    await world.apply(DISK.volume, ours('BootstrapConfig', 'prepare', JOB))
    await world.makePool('vault', {
      ...API_ONLY,
      cluster: { ...API_ONLY.cluster, persistence: DISK.persistence },
      bootstraps: [{ name: 'prepare' }],
      maxClusters: 1,
      cleanupTimeout: '10s',
    })
  }, K3S_TEST_MS)
  afterAll(() => world?.dispose(), K3S_TEST_MS)

  const left = async () => (await world.kobe.json<{ subjects: string[] }[]>('quarantine', 'list'))[0]?.subjects

  /** The operator's account in that namespace, with the rights of deploy/rbac. */
  async function operatorAccount(namespace: string): Promise<ClosableKubeClient> {
    for (const name of ['operator', 'members']) {
      const rbac = readFileSync(join(ROOT, 'deploy', 'rbac', `${name}.yaml`), 'utf8')
      const input = withOwnNames(rbac.replaceAll('kobe-system', namespace))
      await world.cluster.kubectl(['apply', '-f', '-'], { input })
    }
    const config = parse(readFileSync(world.cluster.kubeconfigPath, 'utf8'))
    config.users[0].user = {
      token: (await world.cluster.kubectl(['-n', namespace, 'create', 'token', withOwnNames('kobe-operator')])).trim(),
    }
    return createKubeClient({ kubeconfig: stringify(config) })
  }
  const openBackend: NonNullable<LifeConfig['openBackend']> = (client) =>
    createK3sBackend({ client, inCluster: REACHES_SERVICES, clock: systemClock, log: silentLog })

  test.for([
    { pool: 'postgres', backend: { type: 'k3s', datastore: { secretRef: 'none' } }, why: 'external datastore' },
    { pool: 'other', backend: { type: 'k0s' }, why: 'backend k0s cannot prove' },
  ])('is refused before binding: $why', async ({ pool, backend, why }) => {
    // The CRD that the operator installs refuses backends that it cannot run.
    await world.host('replace', '-f', join(ROOT, 'deploy/crds/kobe.kunobi.ninja_clusterpools.yaml'))
    await expect
      .poll(
        () =>
          world.apply(ours('ClusterPool', pool, { size: 0, maxClusters: 0, backend, cluster: { version: 'v1.35.0' } })),
        POLL,
      )
      .toBeUndefined()
    expect(await world.kobe.cli('lease', pool, '--verified')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(why),
    })
    await world.apply(leaseOf(pool, pool, 'VerifiedDestroy'))
    const { status } = JSON.parse(
      await world.host('wait', `clusterlease/${pool}`, '--for=condition=Stalled', '-o=json'),
    )
    expect(status).toMatchObject({ phase: 'Released', message: expect.stringContaining(why) })
    expect(status.conditions).toContainEqual(
      expect.objectContaining({ type: 'Bound', status: 'False', reason: 'CleanupModeUnsupported' }),
    )
    expect(status.binding).toBeUndefined()
  })

  test.for([
    ['changed', 'VerifiedDestroy', 'Standard'],
    ['unset', 'VerifiedDestroy', null],
    ['set-later', undefined, 'VerifiedDestroy'],
  ] as const)('cleanupMode cannot be %s', async ([name, first, cleanupMode]) => {
    await world.apply(leaseOf(name, 'absent', first))
    const patch = world.host(
      'patch',
      'clusterlease',
      name,
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { cleanupMode } }),
    )
    await expect(patch).rejects.toThrow('cleanupMode is immutable')
  })

  test('is refused before binding when the volume would be retained', async () => {
    await world.ready('vault')
    expect((await world.kobe.cli('lease', 'vault', '--verified')).stderr).toContain(
      `PersistentVolume ${DISK.name}: its reclaim policy is Retain`,
    )
    expect(world.members('vault', 'Ready')).toHaveLength(1)
    await world.host('patch', 'pv', DISK.name, '-p={"spec":{"persistentVolumeReclaimPolicy":"Delete"}}')
  })

  test('the manifest has the UID of every object on the host, and cannot be edited', async () => {
    lease = await world.lease('vault', '--verified')
    await lease.kubectl(['create', 'secret', 'generic', 'sensitive', '--from-literal=a=b'])
    const others = await world.host(
      'get',
      `pv/${DISK.name}`,
      `secret/${lease.id}-connect-token`,
      '-o=jsonpath={.items[*].metadata.uid}',
    )
    const job = await world.host('get', 'jobs', '-o=jsonpath={.items[*].metadata.uid}')
    const guest = await lease.kubectl(['get', 'ns', 'kube-system', '-o=jsonpath={.metadata.uid}'])
    onHost = [...(await world.objectsOf(MEMBER)).values(), ...others.split(' '), job, guest].sort()
    expect(
      world
        .members('vault')[0]
        ?.status?.creationManifest?.map(({ uid }) => uid)
        .sort(),
    ).toEqual(onHost)
    const edit = '-p=[{"op":"replace","path":"/status/creationManifest/1/uid","value":"x"}]'
    await expect(
      world.host('patch', 'clusterinstance', MEMBER, '--subresource=status', '--type=json', edit),
    ).rejects.toThrow('immutable')
  })

  test('a volume held by a finalizer and a survivor under another name quarantine the member', async () => {
    const labels = { 'kobe.kunobi.ninja/instance-uid': world.members('vault')[0]?.metadata.uid }
    await world.apply(configMap('another-name', { labels, finalizers: [HOLD] }))
    onHost.push(await world.host('get', 'configmap', 'another-name', '-o=jsonpath={.metadata.uid}'))
    await world.kobe.cliOk('release', lease.id)
    await world.host('delete', 'pv', DISK.name, '--wait=false')
    expect((await world.kobe.cli('receipt', lease.id, '--wait')).code).toBe(12)
    await expect
      .poll(left, POLL)
      .toEqual([
        expect.stringMatching(`^PersistentVolume ${DISK.name}: held by finalizer ${HOLD}`),
        `ConfigMap another-name: held by finalizer ${HOLD}`,
      ])
    await expect
      .poll(async () => (await world.pool('vault')).status, POLL)
      .toMatchObject({ phase: 'Quarantined', quarantined: 1, ready: 0, creating: 0 })
    say('$ kobe quarantine list', await world.kobe.cliOk('quarantine', 'list'))
  })

  test('a same-named newcomer is no survivor; a retry fails while the volume stays', async () => {
    await world.apply(configMap(`${MEMBER}-member`))
    await world.host('patch', 'configmap', 'another-name', ...UNHOLD)
    expect((await world.kobe.cli('quarantine', 'retry', MEMBER)).code).toBe(12)
    expect(await left()).toEqual([expect.stringMatching(`^PersistentVolume ${DISK.name}`)])
  })

  test('a volume that the operator may not read is unknown, not gone', async () => {
    const client = await operatorAccount(NAMESPACE)
    await world.host('delete', 'clusterrolebinding', withOwnNames('kobe-member-volumes'))
    const { metadata, status } = world.members('vault')[0]!
    const { backend, cluster } = status!.createdWith!
    const creationManifest = status!.creationManifest!.filter(({ name }) => name === DISK.name)
    const target = { ...metadata, namespace: NAMESPACE, backend: backend!, cluster: cluster!, creationManifest }
    await expect
      .poll(async () => (await openBackend(client).inspect!(target))[0], POLL)
      .toMatchObject({ state: 'unknown', how: expect.stringContaining('forbidden') })
    client.close()
  })

  test('retried after the volume went, the member is released and the receipt is complete', async () => {
    await world.patchPool('vault', { size: 0 })
    await world.host('patch', 'pv', DISK.name, ...UNHOLD)
    expect(await world.kobe.cliOk('quarantine', 'retry', MEMBER)).toContain('is proven gone')
    say('$ kobe receipt', await world.kobe.cliOk('receipt', lease.id))
    const { receipt } = await world.kobe.json<CleanupResult>('receipt', lease.id, '--ack')
    expect(receipt).toMatchObject({ outcome: 'verified', retryCount: 2 })
    expect(receipt?.checks.flatMap(({ verified }) => verified).sort()).toEqual(onHost.sort())
    expect([...(await world.objectsOf(MEMBER)).keys()]).toEqual([`ConfigMap ${MEMBER}-member`])
    await world.host('wait', `clusterlease/${lease.id}`, '--for=delete')
    await expect
      .poll(async () => (await world.pool('vault')).status, POLL)
      .toMatchObject({ phase: 'Idle', quarantined: 0 })
  })

  test('an operator with the rights of deploy/rbac that dies at every write issues the same receipt', async () => {
    const host = { client: world.client, kubeconfig: '', stop: async () => undefined }
    await using dying = await createOperatorWorld(host, {
      namespace: ownName('dying'),
      idle: true,
      patienceMs: K3S_STEP_MS,
    })
    const { k3s, cluster } = k3sTemplate()
    const spec = {
      ...API_ONLY,
      ...ON_DEMAND,
      backend: { type: 'k3s', k3s },
      cluster: { ...API_ONLY.cluster, ...cluster },
      bootstraps: [{ name: 'a' }],
    }
    const metadata = { name: 'a', namespace: dying.namespace }
    await world.apply(
      { ...ours('BootstrapConfig', 'a', JOB), metadata },
      { ...ours('ClusterPool', 'a', spec), metadata },
    )
    const config = { account: await operatorAccount(dying.namespace), openBackend }
    const calm = await cleanUpWithFaults(dying, config, () => undefined)
    // Each operator makes one write and dies at the next.
    const { receipt, recorded, deaths } = await cleanUpWithFaults(dying, config, () => ({ kind: 'before', write: 2 }))
    config.account.close()
    say(`the operator died ${deaths} times`)
    expect(deaths).toBeGreaterThan(10)
    expect(receiptShape(receipt)).toEqual({ ...receiptShape(calm.receipt), outcome: 'verified' })
    expect(provenUids(receipt)).toEqual(recorded)
  })
})
