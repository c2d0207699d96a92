/** Compares the survey of updates with its recording. Both servers run as under envtest: with its flags, and without controllers. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { recordOutcomes, startBare } from '../outcomes.ts'
import { type Outcomes, surveyUpdates } from './survey.ts'

const RECORDING = join(import.meta.dirname, '..', 'recorded', 'updates.json')

/** Changes with another outcome here, each with its topic in `docs/reference/control-plane-differences.md`. */
export const KNOWN_UPDATE_DIFFERENCES: readonly (readonly [change: RegExp, topic: string])[] = [
  [
    /^StatefulSet.*maxUnavailable = |^Lease.*\.(preferredHolder|strategy) = |\.(stopSignal|preventPodSchedulingIfMissing) = /,
    'Fields behind feature gates that are off',
  ],
  [/\.(running\.startedAt|detachError\.time|resource\.apiGroup) removed$/, 'Unset fields that Go writes as null'],
  [/\.nodePort = -1$/, 'Node ports in a dry run'],
  [/^DaemonSet.*\.hostPort removed$/, '`hostPort` with `hostNetwork`'],
  [/\.currentCPUUtilizationPercentage = /, 'Current metrics in `autoscaling/v1`'],
  [/^CertificateSigningRequest\S+ \.spec\.uid removed$/, 'UID of a static token'],
  ...[
    /^CustomResourceDefinition.*versions\[0\]\.name removed$/,
    /^PersistentVolumeClaim\/bound.*requests\.storage removed$/,
    /^PersistentVolume\/.*\.key removed$/,
    /^ResourceClaim\/.*(requests.*[nN]ame removed|adminAccess = true)$/,
    /\.clientConfig\.service\.name(space)? removed$/,
    /^Service\/headless \.spec\.clusterIP = /,
    /^Ingress\/shop .*\.number = -1$/,
    /^Job\/shards \.spec\.completionMode = "other"$/,
  ].map((change) => [change, 'Errors'] as const),
]

export const recordUpdates = (): Promise<void> => recordOutcomes(RECORDING, surveyUpdates)

const byName = (outcomes: Outcomes) =>
  new Map<string, string>(
    Object.entries(outcomes).flatMap(([title, changes]) =>
      Object.entries(changes).map(([change, outcome]) => [`${title} ${change}`, outcome]),
    ),
  )

/** With `every` set to n, only every nth change is sent. */
export async function compareUpdates(every = 1) {
  const recording = JSON.parse(readFileSync(RECORDING, 'utf8'))
  const server = await startBare()
  const found = byName(await surveyUpdates(server.endpoint, (index) => index % every === 0).finally(server.stop))
  const recorded = byName(recording.outcomes)
  const names = new Set([...found.keys(), ...(every === 1 ? recorded.keys() : [])])
  const differences = [...names].flatMap((name) => {
    const [real = 'has no such field', ours = 'has no such field'] = [recorded.get(name), found.get(name)]
    if (real === ours) return []
    const isLax = [0, -1].some(
      (verb) => /^[45]/.test(real.split(' | ').at(verb)!) && ours.split(' | ').at(verb)!.startsWith('200'),
    )
    const topic = isLax ? undefined : KNOWN_UPDATE_DIFFERENCES.find(([known]) => known.test(name))?.[1]
    return { name, real, ours, isLax, topic }
  })
  return { gitVersion: String(recording.server.gitVersion), total: names.size, differences }
}
