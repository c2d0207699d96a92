import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Ajv } from 'ajv'
import { expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { startCliBench } from '../../../../../test/support/harness/cli-bench.ts'
import { ROOT } from '../../../../../test/support/run.ts'
import type { CommandContext } from '../../../define-command.ts'
import { readChangeFile } from './change-file.ts'

const FILE = `change: os-updates
command: [./patch.sh, "{node}"]
olderThan: 30d
waves:
  - {contexts: [dev], bakeTime: 12h}
  - {contexts: [prod], maxClusters: 2}
`

/** Every request to the clusters gets a 404, and is counted. */
async function maintain(file: string | Buffer, ...flags: string[]) {
  await using bench = await startCliBench({})
  const contexts = ['dev', 'prod'].map((name) => ({ name, context: { cluster: 'one', user: 'one' } }))
  const clusters = [{ name: 'one', cluster: { server: bench.server.url } }]
  writeFileSync(join(bench.dir, 'config'), stringify({ contexts, clusters, users: [{ name: 'one', user: {} }] }))
  writeFileSync(join(bench.dir, 'change.yaml'), file)
  const kubeconfig = join(bench.dir, 'config')
  const result = await bench.kobe(
    'node',
    'maintain',
    '--file',
    'change.yaml',
    '--kubeconfig',
    kubeconfig,
    '--yes',
    ...flags,
  )
  return { ...result, requests: bench.server.requests.length }
}

test.each([
  ['olderThan:', 'olderthen:', 3, 'did you mean olderThan?'],
  ['olderThan:', 'older-than:', 3, 'did you mean olderThan?'],
  ['bakeTime:', 'bake:', 5, 'not a known key'],
  ['30d', '30', 3, 'a duration with a unit'],
  ['12h', '12', 5, 'a duration with a unit'],
  ['[prod]', '[prd]', 6, 'did you mean prod?'],
  ['[prod]', '[dev]', 6, 'a second time'],
  ['maxClusters: 2', 'maxClusters: 0', 6, 'a whole number'],
  ['"{node}"', '{node}', 2, 'put it in quotes'],
  ['olderThan: 30d', 'abort: true', 3, 'a decision about one incident'],
  ['olderThan: 30d', 'skip: [worker-1]', 3, 'about one cluster'],
  ['olderThan: 30d', 'reboots: yes please', 3, 'true or false'],
  ['olderThan: 30d', 'window: 03:00-06:00', 3, 'time zone'],
])('%s as %s is refused in line %i, and no cluster is asked', async (from, to, line, text) => {
  const { code, stderr, requests } = await maintain(FILE.replace(from, to))
  expect([code, requests], stderr).toEqual([2, 0])
  expect(stderr.replace(/\s+/g, ' ')).toContain(text)
  expect(stderr).toMatch(new RegExp(`(change\\.yaml:|line )${line}\\b`))
})

test.each([
  ['a BOM', `\uFEFF${FILE}`],
  ['CRLF', FILE.replaceAll('\n', '\r\n')],
  ['UTF-16', Buffer.from(`\uFEFF${FILE}`, 'utf16le')],
])('a file with %s reads like a clean one', async (_what, file) => {
  expect((await maintain(file, '--context', 'test')).stderr).toContain('choose one of dev, prod')
})

test.each([
  [['--retry', 'worker-1', '--resume'], 'add --context'],
  [['--skip-gate'], '--skip-gate needs --context'],
])('%s is refused without a context', async (flags, text) => {
  expect(await maintain(FILE, ...flags)).toMatchObject({ code: 2, requests: 0, stderr: expect.stringContaining(text) })
})

test.each([
  ['a key', `${FILE}discardVolume: [default/redis]\n`, []],
  ['a flag', FILE, ['--discard-volume', 'default/redis']],
])('data may be given up beside waves, with %s', async (_how, file, flags) => {
  const { requests, stderr } = await maintain(file.replace('./patch.sh', process.execPath), ...flags)
  expect(requests, stderr).toBeGreaterThan(0)
})

test('a script with the line endings of Windows is refused before any cluster is asked', async () => {
  await using folder = await startCliBench({})
  const script = join(folder.dir, 'patch.sh')
  writeFileSync(script, '#!/bin/sh\r\ntrue\r\n', { mode: 0o700 })
  const { code, stderr, requests } = await maintain(FILE.replace('./patch.sh', script))
  expect([code, requests, stderr.replace(/\s+/g, ' ')]).toEqual([
    2,
    0,
    expect.stringContaining('line endings of Windows'),
  ])
})

test('the schema accepts that file, and refuses what Kobe refuses', () => {
  const schema = JSON.parse(readFileSync(join(ROOT, 'deploy/change.schema.json'), 'utf8'))
  const validate = new Ajv({ allowUnionTypes: true }).compile(schema)
  const files = [FILE, FILE.replace('30d', '30'), FILE.replace('olderThan', 'abort')]
  expect(files.map((file) => validate(parse(file)))).toEqual([true, false, false])
})

test('words stay as they are written, also behind an alias', async () => {
  await using bench = await startCliBench({})
  const words = ['9.0', '0755', '007', '1234e5', '0x1F', '+1', 'true', 'null', '.inf', '12345678901234567890']
  const file = `change: &name 2027.10\nreason: 0815\nzone: [01, *name]\ncommand: [${words.join(', ')}]`
  writeFileSync(join(bench.dir, 'change.yaml'), file)
  const flags = { args: [], options: { file: 'change.yaml' }, rest: [] }
  const { input } = await readChangeFile({ cwd: bench.dir } as CommandContext, flags)
  expect(input).toMatchObject({ rest: words, options: { change: '2027.10', reason: '0815', zone: ['01', '2027.10'] } })
})
