/** What a new administrator reads when a step of the installation or of its upkeep does not go as planned. */
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { json, startCliBench } from '../../support/harness/cli-bench.ts'
import { readFromRoot } from '../../support/harness/manual.ts'
import { NODE, ROOT, run } from '../../support/run.ts'
import { commandsUnder } from './support.ts'

test('connecting before the LoadBalancer has an address names the empty input, and the guide says what to check', async () => {
  await using bench = await startCliBench({})
  const env = { HOME: bench.dir, XDG_CONFIG_HOME: bench.dir }
  const { stderr } = await run(NODE, [join(ROOT, 'bin/kobe.js'), 'config', 'import', '-'], { env, input: '\n' })
  expect(stderr).toContain('there is nothing on stdin')
  for (const page of ['docs/guides/helm.md', 'deploy/chart/templates/NOTES.txt'])
    expect(readFromRoot(page), page).toMatch(/get service\/kobe.*service\.type=ClusterIP/s)
})

test("the guide builds the image for the nodes' platform, not for the laptop's", () => {
  expect(commandsUnder('helm.md', '1.')).toContain('docker build --platform linux/amd64 ')
})

test('a retry that ends a quarantine says that the member is proven gone, and a release does not', async () => {
  await using bench = await startCliBench({
    'POST /v1/quarantine/m/retry': json(202, {}),
    'POST /v1/quarantine/m/release': json(202, { subjects: [] }),
    'GET /v1/quarantine/m': json(404, { error: 'No such member', reason: 'quarantine_not_found' }),
  })
  expect((await bench.kobe('quarantine', 'retry', 'm')).stdout).toBe('m is proven gone\n')
  const released = await bench.kobe('quarantine', 'release', 'm', '--reason', 'shredded')
  expect(released.stdout).toBe('m is released from quarantine\n')
})
