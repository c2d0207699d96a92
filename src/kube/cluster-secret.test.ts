import { beforeAll, expect, test } from 'vitest'
import { createMemoryKube } from '../../test/support/fakes/memory-kube.ts'
import { SECRETS } from '../api/builtin/core.ts'
import { ACCESS_POLICIES } from '../api/v1alpha1/resources.ts'
import { readClusterSecret } from './cluster-secret.ts'
import { encodeSecretData } from './secret-data.ts'

const namespace = 'kobe-system'
const kube = createMemoryKube()
const MADE = { labels: { 'app.kubernetes.io/managed-by': 'kobe-operator' } }

beforeAll(async () => {
  const auth = { token: { secretRef: 'ci-token' }, cloudstack: { secretRef: 'ci-keys' } }
  await kube.create(ACCESS_POLICIES, { metadata: { name: 'ci', namespace }, spec: { auth, identity: 'ci', rules: [] } })
})

async function stored(name: string, metadata: object = {}, type = 'Opaque') {
  const data = encodeSecretData({ token: 'value', 'ca.crt': 'certificate' })
  await kube.create(SECRETS, { metadata: { name, namespace, ...metadata }, type, data })
  return await readClusterSecret(kube, { namespace, name: 'prod' }, name)
}

test.each<[string, string, object?, string?]>([
  ['ci-token', 'an AccessPolicy'],
  ['ci-keys', 'an AccessPolicy'],
  ['kobe-ca', 'the operator'],
  ['kobe-local-admin', 'the operator'],
  ['kobe-metrics', 'the operator'],
  ['lease-0123456789ab-connect-token', 'the operator', MADE],
  ['other-kubeconfig-0a1b2c', 'the operator', MADE],
  ['prod-kubeconfig-x-kubeconfig-0a1b2c', 'the operator', MADE],
  ['sh.helm.release.v1.kobe.v1', 'the operator', {}, 'helm.sh/release.v1'],
])('Secret %s belongs to %s, and gives only its CA certificate', async (name, owner, metadata, type) => {
  const secret = await stored(name, metadata, type)
  expect(() => secret.text('token', 'fallback')).toThrow(`belongs to ${owner}`)
  expect(secret.text('ca.crt')).toBe('certificate')
})

test("a cluster reads its own upload, and an administrator's Secret", async () => {
  const [upload, plain] = [await stored('prod-kubeconfig-0a1b2c', MADE), await stored('prometheus')]
  expect([upload.text('token'), upload.isUpload, plain.text('token'), plain.isUpload]).toEqual([
    'value',
    true,
    'value',
    false,
  ])
})
