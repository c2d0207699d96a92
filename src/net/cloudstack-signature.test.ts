import { expect, test } from 'vitest'
import { cloudStackSignature } from './cloudstack-signature.ts'

// The expected values were computed with Java's URLEncoder and Mac.
test.each([
  [
    'qvb2GYFB9M7wyj4GipEn7o9PZXo=',
    'apikey=DEMO-key_1&command=listKubernetesClusters&expires=2030-01-02T03:04:05%2B0000&listall=true&response=json&signatureversion=3',
  ],
  [
    '0uTWA49Tb0beR0MpIe3krQxmM8M=',
    'apiKey=DEMO-key_1&command=scaleKubernetesCluster&signatureVersion=3&expires=2030-01-02T03:04:05Z&response=json&id=11111111-2222-3333-4444-555555555555&nodeofferings[0].node=worker&nodeofferings[0].offering=AAAAAAAA-bbbb-cccc-dddd-eeeeeeeeeeee',
  ],
  [
    'hWwLtnxlDZpXBj1ogvhkGNEySog=',
    "apikey=DEMO-key_1&command=updateVirtualMachine&id=1&response=json&displayname=a b*~!'()%2Bé/=",
  ],
])('signs as Java does: %s', (signature, query) => {
  expect(cloudStackSignature(new URLSearchParams(query), 'demo-secret')).toBe(signature)
})
