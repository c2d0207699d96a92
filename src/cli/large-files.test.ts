/** What commands do with files at and above their limits. */
import { globSync, readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { kubeconfigText } from '../../test/support/fixtures/kubeconfig.ts'
import { type CliBench, type CliResult, json, startCliBench } from '../../test/support/harness/cli-bench.ts'
import { NODE, ROOT, run } from '../../test/support/run.ts'
import { readManifests } from './local-kobe/manifest-file.ts'

const DIFF = 'POST /v1/pool-diff'
const MIB = 1 << 20
const POOL = 'kind: ClusterPool\nmetadata: {name: ci}\n'
const SENT = { objects: [{ kind: 'ClusterPool', metadata: { name: 'ci' } }] }
const TOO_LARGE = json(413, { error: 'The body is too large', reason: 'body_too_large' })

/** The unclosed bracket would be reported in place of the size if the text were parsed. */
const brokenText = (mebibytes: number): string => `spec: [${'x'.repeat(mebibytes * MIB)}\n`

let bench: CliBench
beforeEach(async () => {
  bench = await startCliBench({ [DIFF]: json(200, { pools: [] }) })
})
afterEach(() => bench[Symbol.asyncDispose]())

function withFile(text: string, ...argv: string[]): Promise<CliResult> {
  writeFileSync(join(bench.dir, 'in.yaml'), text)
  return bench.kobe(...argv, 'in.yaml')
}
const diff = (text: string): Promise<CliResult> => withFile(text, 'pool', 'diff', '-f')

test.each([
  ['one large pool', () => POOL + brokenText(5), '4 MiB'],
  ['pools that are large together', () => `---\n${POOL}${brokenText(1)}`.repeat(5), '4 MiB'],
  ['a large List', () => `items: [{kind: ClusterPool}]\n${brokenText(17)}`, '16 MiB'],
  ['too many pools', () => `---\n${POOL}`.repeat(201), '200'],
])('diff refuses %s without a request', async (_, text, limit) => {
  const { code, stderr } = await diff(text())
  expect([code, bench.sent(DIFF)]).toEqual([2, []])
  expect(stderr).toMatch(new RegExp(`in.yaml.* than the limit of ${limit}\n`))
})

test('diff prints a warning once, as such, after the notes', async () => {
  const pool = {
    name: 'ci',
    rolls: false,
    changes: [],
    idle: 0,
    leased: 0,
    notes: ['a typo', 'new'],
    warnings: ['a typo'],
  }
  bench.answers[DIFF] = json(200, { pools: [pool] })
  expect((await diff(POOL)).stdout).toBe('Pool ci would not roll.\n  Note      new\n  Warning   a typo\n')
})

test('diff finds a small pool among 20 MiB of other documents', async () => {
  const others = `---\nkind: ConfigMap\ndata:\n  a: |\n    ---\n    ${'x'.repeat(1024)}\n`.repeat(10_240)
  const text = `${others}---\n# Source: ClusterPool.yaml\n...\n%YAML 1.2\n---\n${POOL}${others}`
  expect(await diff(text)).toMatchObject({ code: 0 })
  expect(bench.bodyOf(DIFF)).toEqual(SENT)
})

test('diff finds a small pool in a List that is larger than a request may be', async () => {
  const items = [{ kind: 'ConfigMap', data: { a: 'x'.repeat(5 * MIB) } }, ...SENT.objects]
  expect(await diff(JSON.stringify({ kind: 'List', items }))).toMatchObject({ code: 0 })
  expect(bench.bodyOf(DIFF)).toEqual(SENT)
})

test.each(['a: b: c', 'spec: {0644: a, 420: b}'])(
  'diff counts skipped documents in the line of %j',
  async (mistake) => {
    expect((await diff(`kind: A\n---\nkind: B\n---\n${POOL}${mistake}\n`)).stderr).toContain('why: line 7: ')
  },
)

test('stdin has the same limit as a file', async () => {
  const env = { HOME: bench.dir, KOBE_ENDPOINT: bench.server.url, KOBE_TOKEN: 'api-secret' }
  const argv = [join(ROOT, 'bin/kobe.js'), 'cluster', 'set', 'prod', '--kubeconfig', '-']
  const { stderr } = await run(NODE, argv, { env, input: 'x'.repeat(4 * MIB + 1) })
  expect(stderr).toContain('--kubeconfig stdin is larger than the limit of 4 MiB')
})

const CHECK = 'kobe node check --kubeconfig'

/** The input has 1 GiB, and the process may allocate less, so a command that reads all of it fails in another way. */
test.runIf(process.platform === 'linux').each<[string, string, object?, object?]>([
  ['a kubeconfig from a pipe', `head -c 1G /dev/zero | ${CHECK} /dev/stdin`],
  ['the CA of a kubeconfig', `${CHECK} config`, {}, { 'certificate-authority': 'huge' }],
  ['a token file', `${CHECK} config`, { tokenFile: 'huge' }],
  [
    "a credential plugin's output",
    `${CHECK} config`,
    { exec: { apiVersion: 'client.authentication.k8s.io/v1', command: 'cat', args: ['huge'] } },
  ],
  ['the kubeconfig to which a lease is added', 'kobe wait lease lease-1 --kubeconfig huge'],
])('%s is cut off at its limit', async (_, command, user, cluster) => {
  const kubeconfig = kubeconfigText(bench.server.url.replace('http:', 'https:'), user, cluster)
  writeFileSync(join(bench.dir, 'config'), kubeconfig)
  writeFileSync(join(bench.dir, 'huge'), '')
  truncateSync(join(bench.dir, 'huge'), 1024 * MIB)
  bench.answers['GET /v1/leases'] = json(200, [])
  bench.answers['GET /v1/leases/lease-1'] = json(200, { id: 'lease-1', phase: 'Bound', profile: 'ci', kubeconfig })
  const env = { HOME: bench.dir, PATH: '/usr/bin:/bin', KOBE_ENDPOINT: bench.server.url, KOBE_TOKEN: 'api-secret' }
  const script = `ulimit -d 900000; kobe() { "${NODE}" "${join(ROOT, 'bin/kobe.js')}" "$@"; }; ${command}`
  const { stderr } = await run('/bin/sh', ['-c', script], { env, cwd: bench.dir })
  expect(stderr).toContain('is larger than the limit of 16 MiB')
})

test.each([
  ['cluster create prod --file', 5, 4],
  ['cluster set prod --kubeconfig', 5, 4],
  ['config import', 17, 16],
])('kobe %s refuses %i MiB before it parses them', async (command, size, limit) => {
  const { stderr } = await withFile(brokenText(size), ...command.split(' '))
  expect(stderr).toContain(`in.yaml is larger than the limit of ${limit} MiB`)
})

test('a pool file is refused with the line of its large object', async () => {
  await expect(readManifests({ name: 'f', text: `${POOL}---\n${brokenText(5)}` })).rejects.toThrow(
    'f: the object at line 3 is larger than the limit of 4 MiB',
  )
})

test.each([
  ['pool diff -f', DIFF],
  ['cluster set prod --kubeconfig', 'PATCH /v1/clusters/prod/connection'],
  ['cluster create prod --provider reboot --kubeconfig', 'POST /v1/clusters'],
])('kobe %s names the file and the limit if the server refuses the size', async (command, route) => {
  bench.answers[route] = TOO_LARGE
  expect(await withFile(POOL, ...command.split(' '))).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('the request made from in.yaml is larger than the limit of 1 MiB'),
  })
})

test("a proxy's refusal of the size is not blamed on Kobe's limit", async () => {
  bench.answers[DIFF] = json(413, 'Request Entity Too Large')
  expect((await diff(POOL)).stderr).toContain('in.yaml is too large for a proxy in front of Kobe')
})

const nested = (levels: number): string => '['.repeat(levels) + ']'.repeat(levels)
const lines = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join('')

test.each([
  [
    'two million items',
    () => `x: [${'1,'.repeat(1_950_000)}1]`,
    'more keys and list entries than the limit of 200,000',
  ],
  ['two million brackets', () => `x: ${nested(1_900_000)}`, 'deeper than the limit of 200 levels'],
  ['dashes on one line', () => `x:\n${'- '.repeat(1_000)}1`, 'deeper than the limit of 200 levels'],
  ['ever deeper indentation', () => lines(300, (index) => `${' '.repeat(index)}a:`), 'deeper than the limit of 200'],
  ['blank lines', () => '\n'.repeat(3_000_000), 'more lines and YAML tokens than the limit of 2,000,000'],
  ['items in many documents', () => `---\n${POOL}x: [${'1,'.repeat(9_000)}1]\n`.repeat(100), 'limit of 200,000'],
  ['empty documents', () => '---\n'.repeat(1_000_000), 'more documents than the limit of 200,000'],
])('diff refuses %s within the size limit, before it parses them', async (_, text, problem) => {
  const content = POOL + text()
  const before = process.threadCpuUsage()
  const { code, stderr } = await diff(content)
  expect([code, stderr]).toEqual([2, expect.stringContaining(problem)])
  expect(process.threadCpuUsage(before).user).toBeLessThan(2_000_000)
})

test.each([
  ['cluster create prod --file', `x: ${nested(201)}`],
  ['cluster set prod --kubeconfig', `x: ${nested(201)}`],
  ['config import', `{"a": "]]\\"", "x": ${nested(200)}}`],
])('kobe %s refuses deep nesting', async (command, text) => {
  expect((await withFile(text, ...command.split(' '))).stderr).toMatch(/in.yaml is nested deeper.*\n.*in line 1\n/)
})

test('brackets in a string are no nesting, and a mapping with many keys takes linear time', async () => {
  const strings = `a: "${nested(300)}"\nb: |\n  ${nested(300)}\nc: x${nested(300)}\n# ${nested(300)}\n`
  const [pool] = await readManifests({ name: 'f', text: POOL + strings + lines(40_000, (index) => `k${index}: 1`) })
  expect(pool?.value).toMatchObject({ a: nested(300), k39999: 1 })
})

test("diff finds a pool in ten times the output of Kobe's own chart, whose CRDs mention the kind", async () => {
  const folder = join(ROOT, 'deploy', 'crds')
  const crds = globSync('kobe.*.yaml', { cwd: folder }).map(
    (name) => `---\n${readFileSync(join(folder, name), 'utf8')}`,
  )
  expect(await diff(`${crds.join('').repeat(10)}---\n${POOL}`)).toMatchObject({ code: 0 })
  expect(bench.bodyOf(DIFF)).toEqual(SENT)
}, 60_000)
