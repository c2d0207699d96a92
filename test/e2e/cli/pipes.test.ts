/** The real process writes into real pipes. Its server is scripted, because that is the quickest way to a megabyte of output. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type CliBench, json, startCliBench } from '../../support/harness/cli-bench.ts'
import { NODE, ROOT, run } from '../../support/run.ts'

const ID = 'lease-aabbccddeeff'
const BOUND = { id: ID, phase: 'Bound', profile: 'ci', cluster_name: 'c-1', kubeconfig: 'kind: Config\n' }
const LONG = 'x'.repeat(1_200_000)
/** The shell reads a pipe byte by byte, so the writer is done long before it. */
const SLOW_READER = `{ IFS= read -r -n 200000 -d '' start; printf %s "$start"; cat; }`
/** Runs a command with a stdout whose reader has left already. */
const UNREAD = 'mkfifo pipe; : < pipe & exec > pipe; wait;'

let bench: CliBench
beforeEach(async () => {
  bench = await startCliBench({
    'POST /v1/leases': json(202, BOUND),
    [`GET /v1/leases/${ID}`]: json(200, BOUND),
    [`DELETE /v1/leases/${ID}`]: (_, response) => response.writeHead(204).end(),
  })
})
afterEach(() => bench[Symbol.asyncDispose]())

function bash(script: string, more: Record<string, string> = {}) {
  const { dir, server } = bench
  const env = { HOME: dir, XDG_CONFIG_HOME: dir, KOBE_ENDPOINT: server.url, KOBE_TOKEN: 'secret', NODE, ROOT, ...more }
  return run('bash', ['-o', 'pipefail', '-c', `kobe() { "$NODE" "$ROOT/bin/kobe.js" "$@"; }; ${script}`], {
    cwd: dir,
    env,
  })
}

function doctorFinds(result: string): void {
  const finding = (_: unknown, index: number) => ({
    check: 'pools',
    subject: `pool ${index}`,
    result,
    message: 'x'.repeat(600),
  })
  bench.answers['GET /v1/doctor'] = json(200, { findings: Array.from({ length: 2_000 }, finding) })
}

test.each([
  ['text', 'ok', 0],
  ['json', 'ok', 0],
  ['text', 'error', 13],
  ['json', 'error', 13],
])('a slow reader gets all %s of a command that ends with %s', async (format, result, code) => {
  doctorFinds(result)
  const { stdout: whole } = await bench.kobe('doctor', '-o', format)
  expect(whole.length).toBeGreaterThan(1_000_000)
  const piped = await bash(`kobe doctor -o ${format} | ${SLOW_READER}`)
  expect([piped.code, piped.stdout.length, piped.stdout === whole]).toEqual([code, whole.length, true])
})

test('a slow reader gets all of an error', async () => {
  bench.answers['GET /v1/pools'] = json(403, { error: LONG })
  const { code, stdout } = await bash(`kobe pools 2>&1 | ${SLOW_READER}`)
  expect([code, stdout.includes(LONG)]).toEqual([3, true])
})

test.each([
  ['the CLI', 'kobe pools'],
  ['the Action', '"$NODE" "$ROOT/action/generated/main.js" lease job'],
])('a slow reader gets what %s wrote before it crashed', async (_, command) => {
  bench.answers['GET /v1/pools'] = () => undefined
  const crash = `import { subscribe } from 'node:diagnostics_channel'
    subscribe('net.client.socket', () => { process.stdout.write('x'.repeat(${LONG.length})); throw new Error('planted') })`
  const NODE_OPTIONS = `--import=data:text/javascript;base64,${btoa(crash)}`
  const { code, stdout, stderr } = await bash(`${command} | ${SLOW_READER}`, { NODE_OPTIONS, GITHUB_ACTIONS: '' })
  expect([code, stdout.length, stderr]).toEqual([1, LONG.length, expect.stringContaining('Error: planted')])
})

test.each([
  ['ok', 0],
  ['error', 13],
])('`| head -1` is quiet, and keeps the exit code of %s', async (result, code) => {
  doctorFinds(result)
  expect(await bash('kobe doctor | head -1')).toEqual({ code, stdout: expect.stringContaining('pool 0'), stderr: '' })
})

test('a command that only follows ends with its reader', async () => {
  const operation = { name: 'op-1', cluster: 'a', type: 'Rollout', phase: 'Running', ended: false, nodes: [] }
  bench.answers['GET /v1/clusters/op-1'] = json(404, { error: 'No such cluster', reason: 'cluster_not_found' })
  bench.answers['GET /v1/operations/op-1'] = json(200, operation)
  bench.answers['GET /v1/operations/op-1/events'] = (_, response) =>
    response
      .writeHead(200, { 'content-type': 'text/event-stream' })
      .write(`event: operation\ndata: ${JSON.stringify(operation)}\n\n`)
  expect(await bash(`${UNREAD} kobe node status op-1 --follow -o json`)).toMatchObject({ code: 0, stderr: '' })
})

test('a job without a reader runs to its end, releases its lease and keeps its exit code', async () => {
  expect((await bash(`${UNREAD} kobe with-lease ci -- sh -c 'exit 7' 2>&1`)).code).toBe(7)
  expect(bench.sent(`DELETE /v1/leases/${ID}`)).toHaveLength(1)
})

test('a lease is held without a reader, until a signal releases it', async () => {
  const hold = '"$NODE" "$ROOT/bin/kobe.js" lease ci --keepalive --idle-timeout 3s'
  const ended = bash(`${UNREAD} echo $$ > pid; exec ${hold}`)
  await expect.poll(() => bench.sent(`POST /v1/leases/${ID}/heartbeat`), { timeout: 50_000 }).not.toEqual([])
  process.kill(Number(readFileSync(join(bench.dir, 'pid'), 'utf8')), 'SIGTERM')
  expect(await ended).toMatchObject({ code: 143, stderr: expect.stringContaining(`${ID} released`) })
})

test.runIf(existsSync('/dev/full'))('output that cannot be written fails the command', async () => {
  const { code, stderr } = await bash('kobe --help > /dev/full')
  expect([code, stderr]).toEqual([1, expect.stringMatching(/^kobe: the output is incomplete: ENOSPC.*\n$/)])
})
