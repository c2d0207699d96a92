/** What the surveys share. Both servers run as under envtest: with its flags, and without controllers. */
import { writeFileSync } from 'node:fs'
import { recordedDigest, startRealPair } from '../support/harness/real-pair.ts'
import { identify } from './record.ts'
import { type ServerUnderTest, startOurs } from './servers.ts'
import type { Answer, Endpoint } from './transport.ts'

/** A line for each request, which starts with the status. */
export type Outcomes = Record<string, string>

const RANGE = '10.96.0.0/12'

export const startBare = (): Promise<ServerUnderTest> =>
  startOurs({
    controllers: false,
    garbageCollection: false,
    serviceRange: RANGE,
    admissionPlugins: {
      ServiceAccount: false,
      OwnerReferencesPermissionEnforcement: true,
      TaintNodesByCondition: true,
      StorageObjectInUseProtection: true,
    },
  })

export async function recordOutcomes(
  file: string,
  survey: (endpoint: Endpoint) => Promise<object>,
  fromSource = true,
): Promise<void> {
  const flags = [
    '--allow-privileged',
    `--service-cluster-ip-range=${RANGE}`,
    '--enable-admission-plugins=OwnerReferencesPermissionEnforcement',
    '--disable-admission-plugins=ServiceAccount',
  ]
  const pair = await startRealPair({ recorded: fromSource, flags })
  try {
    const endpoint = { url: pair.url, token: pair.token, ca: pair.caPem }
    const server = { ...(await identify(endpoint)), sha256: await recordedDigest(fromSource) }
    writeFileSync(file, `${JSON.stringify({ server, outcomes: await survey(endpoint) }, undefined, 2)}\n`)
  } finally {
    await pair.stop()
  }
}

/** The status with the path and message of each cause. They are sorted, because kube-apiserver's order is partly random. */
export function refusalOf({ status, text }: Answer): string {
  const { message, details } = JSON.parse(text)
  const causes: { field?: string; message: string }[] = details?.causes ?? []
  const lines = new Set(causes.map((cause) => `${cause.field}: ${cause.message}`))
  return `${status} ${lines.size > 0 ? [...lines].sort().join(' | ') : message.split('\n  ').sort().join(' | ')}`
}
