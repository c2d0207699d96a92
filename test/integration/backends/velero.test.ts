/** What the operator does around Velero's pod, between two embedded API servers. test/release/backends/velero runs the real Velero. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { NAMESPACES, SECRETS, SERVICE_ACCOUNTS } from '../../../src/api/builtin/core.ts'
import { CUSTOM_RESOURCE_DEFINITIONS } from '../../../src/api/builtin/extensions.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import type { Backend, MemberTarget, SnapshotRef } from '../../../src/backends/backend.ts'
import { apply } from '../../../src/backends/parts/velero/guest.ts'
import { STORAGE_LOCATIONS } from '../../../src/backends/parts/velero/model.ts'
import { plantSeed, readSeed } from '../../../src/backends/parts/velero/seed.ts'
import { withVelero } from '../../../src/backends/parts/velero/with-velero.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { installCustomResources } from '../../../src/kube/install-custom-resources.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { encodeSecretData, secretText } from '../../../src/kube/secret-data.ts'
import { readVelero } from '../../../src/operator/start/backends.ts'
import { openCrd } from '../../e2e/install/support.ts'
import { createFakeBackend } from '../../support/fakes/fake-backend.ts'
import { aPool, SNAPSHOTS_ON } from '../../support/fixtures/builders.ts'
import { playHost } from '../../support/fixtures/host-kinds.ts'
import { EMBEDDED_HOST, type HostUnderTest } from '../../support/harness/host-under-test.ts'

const namespace = 'velero'
const { backend: spec, cluster } = aPool().spec
let servers: HostUnderTest[]
let host: KubeClient
let guest: KubeClient
let backend: Backend
let member: MemberTarget
let isDenied = false

/** A stand-in for S3 that lists an empty bucket, or denies every request. */
const s3 = createServer((_request, response) => {
  response.writeHead(isDenied ? 403 : 200, { 'content-type': 'application/xml' })
  response.end(
    isDenied ? '<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>' : '<ListBucketResult/>',
  )
})

beforeAll(async () => {
  const [hostServer, guestServer] = await Promise.all([EMBEDDED_HOST.start(), EMBEDDED_HOST.start()])
  servers = [hostServer, guestServer]
  ;[host, guest] = [hostServer.client(), guestServer.client()]
  await once(s3.listen(0, '127.0.0.1'), 'listening')
  await installCustomResources(host, [openCrd('velero.io', STORAGE_LOCATIONS.kind) as never], systemClock)
  await host.create(NAMESPACES, { metadata: { name: namespace } })
  const cloud = '[other]\nrole_arn = x\n\n[default]\naws_access_key_id = id\naws_secret_access_key = key\n'
  await host.create(SECRETS, { metadata: { namespace, name: 'cloud-credentials' }, data: encodeSecretData({ cloud }) })
  const plain = Object.assign(createFakeBackend({ clock: systemClock }), {
    kubeconfig: async () => guestServer.kubeconfig,
  })
  const velero = { namespace, image: 'velero', pluginImage: 'plugin' }
  backend = withVelero(plain, { client: host, log: silentLog, velero }, { hasSyncer: false })
})
beforeEach(() => {
  isDenied = false
  member = { namespace: 'kobe-system', name: 'pool-a-1', uid: crypto.randomUUID(), backend: spec, cluster }
})
afterAll(async () => {
  s3.close()
  await Promise.all(servers.map((server) => server.stop()))
})

interface Given {
  readonly settings?: Partial<SnapshotRef['settings']>
  readonly labels?: Record<string, string>
  readonly location?: object
}

async function save({ settings, labels = { [Label.allowSnapshots]: 'true' }, location }: Given = {}) {
  const config = { s3Url: `http://127.0.0.1:${(s3.address() as AddressInfo).port}`, s3ForcePathStyle: 'true' }
  const usable = { provider: 'aws', config, objectStorage: { bucket: 'backups' } }
  await apply(host, STORAGE_LOCATIONS, {
    metadata: { namespace, name: 'default', labels },
    spec: { ...usable, ...location },
  })
  const snapshot = { ...member, settings: { ...SNAPSHOTS_ON, ...settings } }
  return { snapshot, state: await backend.snapshots?.save(member, snapshot, []) }
}

async function helpers(): Promise<string[]> {
  const options = { namespace, labelSelector: `${Label.snapshot}=${member.uid}` }
  const lists = await Promise.all([host.list(PODS, options), host.list(SECRETS, options)])
  return lists.flatMap(({ items }) => items.map(({ kind, metadata }) => `${kind} ${metadata.name.slice(0, -37)}`))
}

test.each<[string, Given]>([
  ['Set it to velero, the only namespace', { settings: { veleroNamespace: 'kobe-system' } }],
  ['velero/missing does not exist', { settings: { storageLocation: 'missing' } }],
  ['goldenPrefix must consist of', { settings: { goldenPrefix: '../backups' } }],
  ['is not open to Kobe', { labels: {} }],
  ['supports only provider aws', { location: { provider: 'gcp' } }],
  ['is read-only', { location: { accessMode: 'ReadOnly' } }],
  ['has config.credentialsFile', { location: { config: { credentialsFile: '/guest/kubeconfig' } } }],
  ['needs the key cloud of Secret velero/none', { location: { credential: { name: 'none', key: 'cloud' } } }],
  ['needs aws_access_key_id and aws_secret_access_key under [other]', { location: { config: { profile: 'other' } } }],
])('a backup fails before anything is created: %s', async (cause, given) => {
  expect((await save(given)).state).toEqual({ state: 'Failed', message: expect.stringContaining(cause) })
  expect(await helpers()).toEqual([])
})

test('wrong keys fail the backup, and do not keep its golden member from ending', async () => {
  isDenied = true
  const { snapshot, state } = await save()
  expect(state).toEqual({ state: 'Failed', message: 'cannot use bucket backups: Access Denied' })
  expect(await backend.snapshots?.remove(snapshot)).toEqual({ gone: true, remaining: [] })
})

test("the pod gets a token of the guest instead of the admin's key, and ends with its member", async () => {
  const { snapshot } = await save()
  expect(await helpers()).toEqual(['Pod kobe-velero', 'Secret kobe-snapshot', 'Secret kobe-velero'])
  const ref = { namespace, name: `kobe-velero-${member.uid}` }
  expect((await host.get(PODS, ref)).spec).toMatchObject({ automountServiceAccountToken: false })
  const { users } = JSON.parse(secretText(await host.get(SECRETS, ref), 'kubeconfig') ?? '')
  expect(users).toEqual([{ name: 'host', user: { token: expect.any(String) } }])

  expect(await backend.snapshots?.remove(snapshot)).toMatchObject({ gone: false })
  await expect.poll(() => backend.destroy(member)).toMatchObject({ gone: true })
  isDenied = true
  await expect(backend.snapshots?.remove(snapshot)).rejects.toThrow(
    /Access Denied.*delete Secret velero\/kobe-snapshot-/,
  )
  isDenied = false
  expect(await backend.snapshots?.remove(snapshot)).toMatchObject({ gone: true })
  expect(await helpers()).toEqual([])
})

test('a declared Secret is copied without what others have written into it', async () => {
  const metadata = { namespace: 'default', name: 'serving' }
  const type = 'kubernetes.io/tls'
  await apply(guest, SECRETS, { metadata, type, stringData: { 'tls.crt': '', 'tls.key': '', host: 'a' } })
  const body = { metadata: { annotations: { issued: 'today' } }, data: encodeSecretData({ 'tls.key': 'k', more: 'm' }) }
  await guest.patch(SECRETS, metadata, { type: 'merge', body }, { fieldManager: 'a-controller' })
  expect((await readSeed(guest, ['default/serving', 'default/deleted'])).secrets).toEqual([
    {
      metadata: { ...metadata, labels: {}, annotations: {} },
      type,
      data: { 'tls.crt': '', 'tls.key': '', host: btoa('a') },
    },
  ])
})

test('a Secret that is declared empty is copied empty', async () => {
  const metadata = { namespace: 'default', name: 'empty' }
  await apply(guest, SECRETS, { metadata })
  await guest.patch(SECRETS, metadata, { type: 'merge', body: { stringData: { key: 'k' } } }, { fieldManager: 'a-job' })
  expect((await readSeed(guest, ['default/empty'])).secrets.map(({ data }) => data)).toEqual([{}])
})

test('the ServiceAccount default keeps what Velero does not update on it', async () => {
  const metadata = { namespace: 'default', name: 'default' }
  await apply(guest, SERVICE_ACCOUNTS, { metadata, automountServiceAccountToken: false })
  await plantSeed(host, await readSeed(guest, []))
  expect(await host.get(SERVICE_ACCOUNTS, metadata)).toMatchObject({ automountServiceAccountToken: false })
})

test('the storage can be checked without writing to it', async () => {
  const { snapshot } = await save({ location: { credential: { name: 'deleted', key: 'cloud' } } })
  const why = () => backend.snapshots?.whyUnusable?.(snapshot)
  expect(await why()).toContain('Secret velero/deleted')
  isDenied = true
  await save()
  expect(await why()).toBe('cannot use bucket backups: Access Denied')
  isDenied = false
  expect(await why()).toBeUndefined()
  expect(await helpers()).toEqual([])
})

test('the pod runs on Linux, and as a fixed user except on OpenShift', async () => {
  const started = async () => {
    member = { ...member, uid: crypto.randomUUID() }
    expect((await save()).state).toMatchObject({ message: "starting Velero's pod" })
    return (await host.get(PODS, { namespace, name: `kobe-velero-${member.uid}` })).spec
  }
  expect(await started()).toMatchObject({
    nodeSelector: { 'kubernetes.io/os': 'linux' },
    containers: [{ securityContext: { runAsUser: 65_532 } }],
  })
  await playHost(host, 'openShift')
  expect(JSON.stringify(await started())).not.toContain('runAsUser')
})

test('a member whose addons install Velero is not saved, because the restore would remove it', async () => {
  await guest.create(CUSTOM_RESOURCE_DEFINITIONS, openCrd('velero.io', 'Backup') as never)
  expect((await save()).state).toEqual({ state: 'Failed', message: expect.stringContaining('everyMember') })
})

test('without settings, the backend has no snapshots and says how to get them', () => {
  const off = withVelero(
    createFakeBackend({ clock: systemClock }),
    { client: host, log: silentLog },
    { hasSyncer: false },
  )
  expect(off.snapshots).toBeUndefined()
  expect(off.capabilities(spec).whyNoSnapshots).toContain('velero.enabled')
})

test('the default images name their registry', () => {
  const qualified = expect.stringMatching(/^docker\.io\/velero\//)
  expect(readVelero({ KOBE_VELERO_NAMESPACE: namespace })).toMatchObject({ image: qualified, pluginImage: qualified })
})
