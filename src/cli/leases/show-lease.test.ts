import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { json, startCliBench } from '../../../test/support/harness/cli-bench.ts'
import { useKubeconfig } from './show-lease.ts'

const id = 'lease-aabbccddeeff'
const url = 'https://c-1.example.test:8443'
const kubeconfig = `clusters: [{name: c, cluster: {server: "https://127.0.0.1:1/connect/${id}"}}]
users: [{name: u, user: {token: guest-secret}}]
contexts: [{name: x, context: {cluster: c, user: u}}]
`

test('the URL of a lease is shown, and handed on with its host name', async () => {
  const lease = { id, phase: 'Bound', profile: 'ci', cluster_name: 'c-1', url }
  await using bench = await startCliBench({
    'GET /v1/status': json(200, { auth: { sessions: [{ identity: 'ann' }] } }),
    'GET /v1/leases': json(200, [lease]),
    'POST /v1/leases': json(202, { id, phase: 'Pending', profile: 'ci' }),
    [`GET /v1/leases/${id}`]: json(200, { ...lease, kubeconfig }),
  })
  expect((await bench.kobe('lease', 'ci', '--dotenv', '.env')).stdout).toMatch(new RegExp(`^URL +${url}$`, 'm'))
  expect(readFileSync(join(bench.dir, '.env'), 'utf8')).toContain(
    `KOBE_LEASE_URL=${url}\nKOBE_LEASE_HOST=c-1.example.test\n`,
  )
  expect((await bench.kobe('list')).stdout).toMatch(new RegExp(` URL\\n.* ${url}`))
})

test.each([
  ['PowerShell', {}, String.raw`$env:KUBECONFIG = 'C:\O''Neil\a b'`],
  ['cmd.exe', { PROMPT: '$P$G' }, String.raw`set "KUBECONFIG=C:\O'Neil\a b"`],
  ['Git Bash', { MSYSTEM: 'MINGW64', PROMPT: '$P$G' }, String.raw`export KUBECONFIG='C:\O'\''Neil\a b'`],
])('on Windows, the line to paste is that of %s', (_, env, line) => {
  expect(useKubeconfig(String.raw`C:\O'Neil\a b`, env, 'win32')).toBe(line)
})
