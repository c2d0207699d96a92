import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type CliBench, json, startCliBench } from '../../../test/support/harness/cli-bench.ts'

const ID = 'lease-aabbccddeeff'
const BOUND = { id: ID, phase: 'Bound', profile: 'ci', cluster_name: 'c-1', kubeconfig: 'kind: Config\n' }

let bench: CliBench
beforeEach(async () => {
  bench = await startCliBench({
    'GET /v1/pools': json(200, [{ name: 'ci', ready: 1 }]),
    'POST /v1/leases': json(202, BOUND),
    [`GET /v1/leases/${ID}`]: json(200, BOUND),
    [`DELETE /v1/leases/${ID}`]: (_, response) => response.writeHead(204).end(),
  })
  writeFileSync(join(bench.dir, 'job.sh'), 'echo "$@" > arguments')
})
afterEach(() => bench[Symbol.asyncDispose]())

test.each([
  ['ci --ttl 5m -- sh job.sh -o json', '-o json'],
  ['--ttl 5m ci sh job.sh -o json --ttl 9m --help', '-o json --ttl 9m --help'],
  ['ci --ttl 5m sh job.sh exec -- ls', 'exec -- ls'],
  ['--ttl 5m -- sh job.sh -- -q', '-- -q'],
  ['--ttl 5m -- ci sh job.sh x', 'x'],
])('`with-lease %s` gives the command `%s`', async (line, received) => {
  const { code, stderr } = await bench.kobe('with-lease', ...line.split(' '))
  expect(code, stderr).toBe(0)
  expect(bench.bodyOf('POST /v1/leases')).toMatchObject({ profile: 'ci', ttl: '5m' })
  expect(readFileSync(join(bench.dir, 'arguments'), 'utf8')).toBe(`${received}\n`)
})

test.each([
  ['-- sh job.sh', 125, 'kobe with-lease <pool> -- <command>'],
  ['ci --tll 5m -- sh job.sh', 2, "unknown option '--tll'"],
  ['--local --target other -- sh job.sh', 2, '--local and --target cannot be used together'],
  ['--local --keep-on-failure 5m -- sh job.sh', 2, 'use --report-dir instead'],
  ['--local --receipt proof.json -- sh job.sh', 2, '--local and --receipt cannot be used together'],
])('`with-lease %s` beside two pools runs nothing', async (line, code, message) => {
  bench.answers['GET /v1/pools'] = json(200, [{ name: 'ci' }, { name: 'large' }])
  const result = await bench.kobe('with-lease', ...line.split(' '))
  expect(result).toMatchObject({ code, stderr: expect.stringContaining(message) })
  expect(existsSync(join(bench.dir, 'arguments'))).toBe(false)
})

test('a cluster that cannot be read or kept is released, and the exit code stands', async () => {
  const result = await bench.kobe('with-lease', 'ci', '--keep-on-failure=5m', '--', 'sh', '-c', 'exit 7')
  expect(result).toMatchObject({ code: 7, stderr: expect.stringMatching(/no report.*could not be kept.* released/s) })
})

test('stops waiting for `kobe up` if none starts', async () => {
  const result = await bench.kobeWith({ env: { HOME: bench.dir } }, 'with-lease', '--wait-timeout', '1h', '--', 'true')
  expect(result).toMatchObject({
    code: 125,
    stderr: expect.stringMatching(/waiting for `kobe up`.*kobe: no endpoint/s),
  })
})
