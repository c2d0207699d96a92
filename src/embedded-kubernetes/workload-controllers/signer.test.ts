import { X509Certificate } from 'node:crypto'
import { expect, it } from 'vitest'
import { certificateRequest } from '../../../test/support/fixtures/signing-request.ts'
import { meta } from '../../../test/support/fixtures/workloads.ts'
import type { SigningRequest } from '../../api/builtin/certificates.ts'
import { createPki } from '../../pki/index.ts'
import { signedStatus } from './signer.ts'

type Spec = Partial<SigningRequest['spec']>

const pki = await createPki({ hosts: [] })
const NOW = Math.floor(Date.now() / 1000) * 1000
const KUBELET = { signerName: 'kubernetes.io/kube-apiserver-client-kubelet' }

async function sign(subject: string, given: Spec = {}, types = ['Approved']) {
  const { request } = await certificateRequest(subject)
  const spec = { request, signerName: 'kubernetes.io/kube-apiserver-client', usages: ['client auth'], ...given }
  const status = { conditions: types.map((type) => ({ type, status: 'True' })) }
  return signedStatus({ metadata: meta('csr'), spec, status }, () => pki, NOW)
}

it.each<[string, Spec, number]>([
  ['CN=ann', {}, 365 * 86_400],
  ['CN=ann', { expirationSeconds: 3600 }, 3600],
  ['CN=ann', { expirationSeconds: 2_000_000_000 }, 365 * 86_400],
  ['O=system:nodes, CN=system:node:a', { ...KUBELET, expirationSeconds: -1 }, 600],
])('signs %s with %j for %d seconds', async (subject, spec, seconds) => {
  const cert = new X509Certificate(Buffer.from((await sign(subject, spec))?.certificate ?? '', 'base64'))
  expect(cert.verify(new X509Certificate(pki.caCert).publicKey)).toBe(true)
  expect([cert.subject, cert.ca, cert.keyUsage]).toEqual([subject.replace(', ', '\n'), false, ['1.3.6.1.5.5.7.3.2']])
  expect(cert.validToDate.getTime()).toBe(NOW + seconds * 1000)
})

it.each<[string, Spec, string]>([
  ['O=dev, O=system:masters, CN=ann', {}, 'system:masters'],
  ['CN=ann', { usages: ['client auth', 'server auth'] }, 'spec.usages'],
  ['CN=ann', { usages: [] }, 'spec.usages'],
  ['CN=ann', KUBELET, 'O=system:nodes'],
  ['CN=ann', { request: btoa('-----BEGIN CERTIFICATE REQUEST-----') }, 'spec.request'],
])('fails %s with %j', async (subject, spec, message) => {
  expect(await sign(subject, spec)).toEqual({
    conditions: [
      { type: 'Approved', status: 'True' },
      expect.objectContaining({ type: 'Failed', message: expect.stringContaining(message) }),
    ],
  })
})

it.each<[Spec, string[]]>([
  [{}, []],
  [{}, ['Approved', 'Denied']],
  [{}, ['Approved', 'Failed']],
  [{ signerName: 'example.com/own' }, ['Approved']],
])('leaves %j with the conditions %j alone', async (spec, types) => {
  expect(await sign('CN=ann', spec, types)).toBeUndefined()
})
