/** Checks the recorded responses to validation rules. `npm run e2e -- recordings/cel -u` records them again. */
import { expect, it } from 'vitest'
import { callReal } from '../../integration/control-plane/cel/call-real.ts'
import { askCosts, RECORDED_COSTS } from '../../integration/control-plane/cel/recorded-costs.ts'
import { askAll } from '../../integration/control-plane/cel/run-cases.ts'
import { startRealPair } from '../../support/harness/real-pair.ts'
import { needs } from '../../support/needs.ts'

const RECORDED = new URL('../../integration/control-plane/cel/recorded-answers.fixture.json', import.meta.url)

it.runIf(needs('recorded-kubernetes'))(
  'a real kube-apiserver still answers as recorded',
  { timeout: 180_000 },
  async () => {
    const pair = await startRealPair({ recorded: true })
    const { call, close } = callReal(pair)
    try {
      const recording = {
        version: (await call('GET', '/version')).json.gitVersion,
        outcomes: await askAll(call),
      }
      await expect(`${JSON.stringify(recording, undefined, 1)}\n`).toMatchFileSnapshot(RECORDED.pathname)
      const costs = await askCosts(call)
      await expect(`${JSON.stringify(costs, undefined, 1)}\n`).toMatchFileSnapshot(RECORDED_COSTS.pathname)
    } finally {
      close()
      await pair.stop()
    }
  },
)
