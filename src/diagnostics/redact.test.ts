import { expect, test } from 'vitest'
import { redact, redactCustom } from './redact.ts'

test.each([
  'cannot reach postgres://u:hunter2@db',
  'postgres://u:a/hunter2@db',
  'postgres://u:a@hunter2@db',
  'u:hunter2@tcp(db)/x',
  'jdbc:postgresql://db/x?user=u&password=hunter2',
  '-----BEGIN PRIVATE KEY-----\nhunter2',
])('an Event loses the credential in %j', (message) => {
  expect(JSON.stringify(redact({ message } as never))).not.toContain('hunter2')
})

test.each([
  { metadata: { annotations: { 'kapp.k14s.io/original': '{"env":[{"value":"hunter2"}]}', password: 'hunter2' } } },
  { spec: { params: [{ name: 'password', value: 'hunter2' }], extraEnv: [{ name: 'P', value: 'hunter2' }] } },
])('a custom resource loses the credentials in %j', (object) => {
  expect(JSON.stringify(redactCustom(object as never))).not.toContain('hunter2')
})

test('the digest of an image is no login', () => {
  const event = { message: 'oci://registry:5000/app@sha256:12 and docker://app/web@sha256:34' }
  expect(redact(event as never)).toMatchObject(event)
})
