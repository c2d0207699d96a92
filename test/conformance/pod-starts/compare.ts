/** `npm run conformance -- pod-starts`: which pods start on a strict embedded member, against what real kubelets did. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { startRealCluster } from '../../support/harness/real-cluster.ts'
import { CONTAINER_CASES } from './container-cases.ts'
import { type Outcome, type Pace, playCases, type Verdict } from './play.ts'
import { NOT_JUDGED, POD_AND_STORAGE_CASES } from './pod-cases.ts'

const RECORDING = join(import.meta.dirname, 'recorded.json')
const CASES = [...POD_AND_STORAGE_CASES, ...CONTAINER_CASES]

interface Recording {
  readonly gitVersion: string
  readonly outcomes: Readonly<Record<string, Outcome>>
}

const readRecording = (): Recording => JSON.parse(readFileSync(RECORDING, 'utf8'))

async function playOn(kubeconfigPath: string, pace: Pace, cases = CASES): Promise<Recording['outcomes']> {
  const client = createKubeClient({ kubeconfigPath })
  return await playCases(client, cases, pace).finally(() => client.close())
}

/** With `parts`, only the cases whose names contain one of them are recorded anew. */
async function record(parts: readonly string[]): Promise<void> {
  const cases = CASES.filter(({ name }) => parts.length === 0 || parts.some((part) => name.includes(part)))
  const cluster = await startRealCluster()
  try {
    const { gitVersion } = JSON.parse(await cluster.kubectl(['get', '--raw', '/version']))
    // The volume binder looks at a claim again after 15 seconds.
    const fresh = await playOn(cluster.kubeconfigPath, { width: 70, settleMs: 20_000, deadlineMs: 200_000 }, cases)
    const outcomes = parts.length === 0 ? fresh : { ...readRecording().outcomes, ...fresh }
    writeFileSync(RECORDING, `${JSON.stringify({ gitVersion, outcomes }, undefined, 2)}\n`)
  } finally {
    await cluster.dispose()
  }
}

async function playOurs(expected: Recording['outcomes']): Promise<Recording['outcomes']> {
  const kobe = createTestKobe()
  try {
    await kobe.up(['--strict', '--memory'])
    const { kubeconfigPath } = await kobe.json<{ kubeconfigPath: string }>('lease', 'ci-small')
    // A pod that is not held is Ready within this time.
    return await playOn(kubeconfigPath, { width: 70, settleMs: 2_000, deadlineMs: 60_000, expected })
  } finally {
    await kobe.dispose()
  }
}

function difference(real: Verdict | undefined, ours: Verdict | undefined): string | undefined {
  if (real?.reason === ours?.reason) return undefined
  if (ours?.reason === 'Ready') return 'false pass'
  return real?.reason === 'Ready' ? 'false failure' : 'another reason'
}

export async function comparePodStarts() {
  const { gitVersion, outcomes } = readRecording()
  const played = await playOurs(outcomes)
  const pairs = CASES.flatMap(({ name }) =>
    (['changed', 'mended'] as const).map((step) => ({
      name: `${name} (${step})`,
      real: outcomes[name]?.[step],
      ours: played[name]?.[step],
    })),
  )
  const shown = ({ name, real, ours }: (typeof pairs)[number]) =>
    `${name}\n  real ${JSON.stringify(real)}\n  ours ${JSON.stringify(ours)}`
  return {
    gitVersion,
    total: CASES.length,
    stopped: Object.values(outcomes).filter(({ changed }) => changed.reason !== 'Ready').length,
    differences: pairs
      .filter(({ real, ours }) => difference(real, ours))
      .map((pair) => `${difference(pair.real, pair.ours)}: ${shown(pair)}`),
    /** The reason is the same, and the message is not. */
    reworded: pairs.filter(({ real, ours }) => !difference(real, ours) && real?.message !== ours?.message).map(shown),
  }
}

export async function runPodStarts(
  parts: readonly string[],
  recordFirst: boolean,
  say: (line: string) => void,
): Promise<number> {
  if (recordFirst) await record(parts)
  const { gitVersion, total, stopped, differences, reworded } = await comparePodStarts()
  for (const [what, cause] of Object.entries(NOT_JUDGED)) say(`not judged: ${what}; it depends on ${cause}`)
  for (const line of [...reworded.map((one) => `other words: ${one}`), ...differences]) say(line)
  say(
    `${total} cases, of which ${gitVersion} stopped ${stopped}: ${differences.length} differ in verdict or reason, ${reworded.length} only in words`,
  )
  return differences.length > 0 ? 1 : 0
}
