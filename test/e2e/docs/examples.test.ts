/** Examples work as they stand: the commands in their header comments run against `kobe up --demo nodes`. */
import { readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { blocksOf } from '../../support/harness/manual.ts'
import { shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { ROOT } from '../../support/run.ts'

const EXAMPLES = join(ROOT, 'examples')
const read = (name: string) => readFileSync(join(EXAMPLES, name), 'utf8')
const PROGRAMS = readdirSync(EXAMPLES).filter((name) => name.endsWith('.mjs'))
/** In an order that a reader can follow. The others need real machines. */
const MANIFESTS = ['pool', 'access-policy', 'lease', 'pool-scaling', 'bootstrap', 'managed-cluster', 'node-operation']

describe.runIf(needs('kubectl'))('examples', { timeout: 400_000 }, () => {
  let kobe: TestKobe
  beforeAll(async () => {
    kobe = createTestKobe()
    symlinkSync(EXAMPLES, join(kobe.dir, 'examples'))
    await kobe.up(['--demo', 'nodes'])
  })
  afterAll(() => kobe.dispose())

  test.each(MANIFESTS)('%s.yaml', async (name) => {
    const commands = read(`${name}.yaml`).match(/(?<=^# {3}).+/gm) ?? []
    expect(commands.length).toBeGreaterThan(1)
    await shellOk(kobe, commands.join('\n'), { KUBECONFIG: kobe.hostKubeconfig })
  })

  test.each([
    ['docs/reference/http-api.md', /"id":"lease-.*"offering":"large"/s],
    ['docs/reference/reasons.md', /condition met/],
  ])('the commands of %s', async (page, expected) => {
    const { endpoint, token } = JSON.parse(readFileSync(join(kobe.stateDir, 'client.json'), 'utf8'))
    const blocks = blocksOf(page).filter(({ language }) => ['', 'sh'].includes(language))
    const script = blocks.flatMap(({ lines }) => lines).join('\n')
    const env = { KUBECONFIG: kobe.hostKubeconfig, TOKEN: token }
    expect(await shellOk(kobe, script.replaceAll('http://127.0.0.1:7080', endpoint), env)).toMatch(expected)
  })

  test.each(PROGRAMS)('%s', async (name) => {
    const { endpoint, token } = JSON.parse(readFileSync(join(kobe.stateDir, 'client.json'), 'utf8'))
    const output = await shellOk(kobe, `node examples/${name}`, { KOBE_ENDPOINT: endpoint, KOBE_TOKEN: token })
    expect(output).toMatch(/kube-system|Succeeded/)
  })
})
