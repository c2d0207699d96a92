/** Checks the recorded access decisions and default roles. `npm run e2e -- recordings/rbac -u` records them again. */
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { CASES } from '../../integration/control-plane/rbac-cases.ts'
import { AccessProbe } from '../../integration/control-plane/rbac-target.ts'
import { type RealPair, startRealPair } from '../../support/harness/real-pair.ts'
import { needs } from '../../support/needs.ts'
import { ROOT, type Running, start } from '../../support/run.ts'

const RECORD = join(ROOT, 'test/integration/control-plane/rbac-answers.fixture.json')
const DEFAULTS = join(ROOT, 'src/embedded-kubernetes/control-plane/generated/rbac-defaults.json')
const all = async (probe: AccessProbe) => {
  const answers: Record<string, unknown> = {}
  for (const [topic, cases] of Object.entries(CASES)) answers[topic] = await probe.answers(cases)
  return answers
}

/** One object a line. */
const lines = (objects: Record<string, unknown[]>) =>
  `{\n${Object.entries(objects)
    .map(([plural, items]) => `"${plural}":[\n${items.map((item) => JSON.stringify(item)).join(',\n')}\n]`)
    .join(',\n')}\n}\n`

describe.runIf(needs('recorded-kubernetes'))('the record', () => {
  let pair: RealPair
  let controllers: Running
  beforeAll(async () => {
    pair = await startRealPair({ recorded: true })
    // It fills aggregated roles.
    controllers = start(join(pair.assets, 'kube-controller-manager'), [
      `--kubeconfig=${pair.kubeconfigPath}`,
      '--controllers=clusterrole-aggregation-controller',
      '--leader-elect=false',
      '--secure-port=0',
      '--use-service-account-credentials=false',
    ])
  })
  afterAll(async () => {
    controllers.child.kill('SIGKILL')
    await controllers.exited
    await pair.stop()
  })

  it('is what the real server answers now, and so are the default roles', async () => {
    const probe = new AccessProbe({ url: pair.url, ca: pair.caPem, adminToken: pair.token, issuer: pair.url })
    try {
      await probe.prepare()
      await expect(`${JSON.stringify(await all(probe), undefined, 1)}\n`).toMatchFileSnapshot(RECORD)
      await expect(lines(await probe.defaults())).toMatchFileSnapshot(DEFAULTS)
    } finally {
      probe.close()
    }
  }, 120_000)
})
