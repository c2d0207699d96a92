/** Sends all scenarios to the real server and records its responses. */
import { recordedDigest } from '../support/harness/real-pair.ts'
import { type Recording, writeRecording } from './recordings.ts'
import { runScenario } from './run-scenario.ts'
import type { Scenario } from './scenario.ts'
import { startReal } from './servers.ts'
import { type Endpoint, Transport } from './transport.ts'

export async function record(scenarios: readonly Scenario[], say: (line: string) => void): Promise<void> {
  const active = scenarios.filter(({ switchedOff }) => switchedOff === undefined)
  for (const [fromSource, group] of Map.groupBy(active, ({ fromInstalledRelease }) => !fromInstalledRelease)) {
    await onRealServer(fromSource, async (endpoint, server) => {
      for (const scenario of group) {
        const transcripts = await runScenario(endpoint, scenario)
        await writeRecording(scenario.name, { server, transcripts })
        say(`${scenario.name}: ${transcripts.length} recorded from ${server.gitVersion}`)
      }
    })
  }
}

export async function onRealServer(
  fromSource: boolean,
  use: (endpoint: Endpoint, server: Recording['server']) => Promise<void>,
): Promise<void> {
  const real = await startReal(fromSource)
  try {
    await use(real.endpoint, { ...(await identify(real.endpoint)), sha256: await recordedDigest(fromSource) })
  } finally {
    await real.stop()
  }
}

/**
 * Returns the build that `/version` reports. @throws Error if the server is not a kube-apiserver, because the embedded server's responses
 * must never become its own reference.
 */
export async function identify(
  endpoint: Endpoint,
): Promise<{ gitVersion: string; buildDate: string; platform: string }> {
  const transport = new Transport(endpoint)
  try {
    const { text } = await transport.send({ method: 'GET', path: '/version' })
    const { gitVersion, buildDate, platform, compiler, goVersion } = JSON.parse(text) as Record<string, string>
    const metrics = await transport.send({ method: 'GET', path: '/metrics' })
    const isReal = compiler === 'gc' && goVersion?.startsWith('go1') && metrics.text.includes('etcd_requests_total')
    if (!isReal || gitVersion === undefined) {
      throw new Error(`${endpoint.url} is no kube-apiserver (its /version: ${text}): only the real server is recorded`)
    }
    return { gitVersion, buildDate: buildDate ?? '', platform: platform ?? '' }
  } finally {
    transport.close()
  }
}
