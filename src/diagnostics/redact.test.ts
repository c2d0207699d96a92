import { expect, test } from 'vitest'
import { redact, redactCustom } from './redact.ts'

test.each([
  'cannot reach postgres://u:hunter2@db',
  'postgres://u:a/hunter2@db',
  'postgres://u:a@hunter2@db',
  'u:hunter2@tcp(db)/x',
  'Authorization: Bearer hunter2',
  'authorization=hunter2',
  'headers: {"Authorization":["Basic hunter2"]}',
  'proxy_set_header Authorization "Token hunter2";',
  'sent Bearer hunter2',
  '{"level":"info","password": "a hunter2"}',
  '--etcd-s3-secret-key=hunter2',
  'eyJhbGci.eyJzdWIi.hunter2',
  'jdbc:postgresql://db/x?user=u&password=hunter2',
  '-----BEGIN PRIVATE KEY-----\nhunter2',
])('an Event loses the credential in %j', (message) => {
  expect(JSON.stringify(redact({ message } as never))).not.toContain('hunter2')
})

test.each([
  { metadata: { annotations: { 'kapp.k14s.io/original': '{"env":[{"value":"hunter2"}]}', password: 'hunter2' } } },
  { spec: { remoteWrite: [{ headers: { Authorization: 'hunter2' } }] } },
  { metadata: { annotations: { 'example.com/authorization': 'hunter2', snippet: 'Authorization: Basic hunter2' } } },
  { spec: { podAnnotations: { checks: '{"pass":"hunter2"}' } } },
  { spec: { params: [{ name: 'password', value: 'hunter2' }], extraEnv: [{ name: 'P', value: 'hunter2' }] } },
])('a custom resource loses the credentials in %j', (object) => {
  expect(JSON.stringify(redactCustom(object as never))).not.toContain('hunter2')
})

test('the digest of an image is no login', () => {
  const event = { message: 'oci://registry:5000/app@sha256:12 and docker://app/web@sha256:34' }
  expect(redact(event as never)).toMatchObject(event)
})

test("a pod template's annotations are redacted like a pod's", () => {
  const metadata = { annotations: { 'ad.datadoghq.com/db.instances': '[{"pass":"hunter2"}]', team: 'a' } }
  const cronJob = { metadata: {}, spec: { jobTemplate: { spec: { template: { metadata } } } } }
  expect(JSON.stringify(redact(cronJob))).toContain('instances":"(left out)","team":"a"')
})

test.each(['pull access denied: authorization failed', 'secret "db" not found', 'invalid Bearer token'])(
  'the message %j stays readable',
  (message) => {
    expect(redact({ message } as never)).toMatchObject({ message })
  },
)
