/** The container of a member with `workloads: containers`: how it is created, and how it is found and removed by its labels. */

import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { GROUP } from '../../../api/v1alpha1/resources.ts'
import { callEngine, type Engine, EngineError } from '../container-engine/engine.ts'
import { CONTROL_PROGRAMS } from '../container-engine/kubernetes-programs.ts'
import { proxyFlags } from '../container-engine/proxies.ts'
import type { LaunchedRecord } from '../lifecycle/member-runner.ts'
import { readTextIfThere, writeFileAtomically } from '../records/atomic-file.ts'
import { CorruptRecordError, type MemberRecord, memberFile, type NodeSettings } from '../records/member-record.ts'

const REMOVAL_TIMEOUT_MS = 20_000

export const stateLabel = ({ stateDir, owner }: NodeSettings): string =>
  `${GROUP}/state=${stateDir}${owner ? `#${owner}` : ''}`

export const labelsOf = (record: LaunchedRecord): string[] => [
  stateLabel(nodeOf(record)),
  `${GROUP}/launch=${record.launch.id}`,
]

export const containerName = ({ name, launch }: LaunchedRecord): string => `kobe-${name}-${launch.id.slice(0, 8)}`

export function nodeOf({ name, node }: MemberRecord): NodeSettings {
  if (node === undefined) throw new CorruptRecordError(`the record of ${name} names no container engine`)
  return node
}

/** The container has no bind mount and no published port, so the engine may be on any machine. */
export function runArguments(record: LaunchedRecord): string[] {
  const { engine, architecture, image, pulls, upstream } = nodeOf(record)
  return [
    ...['run', '--rm', '--interactive', '--pull=never', `--name=${containerName(record)}`, `--hostname=${record.name}`],
    ...labelsOf(record).map((label) => `--label=${label}`),
    // DOCKER_DEFAULT_PLATFORM may name another platform, for which the engine would refuse the image.
    ...(architecture ? [`--platform=linux/${architecture}`] : []),
    // The kubelet and containerd mount file systems, and make namespaces and cgroups.
    '--privileged',
    // The kubelet must see only the node's own cgroups.
    '--cgroupns=private',
    // An engine that remaps users refuses a privileged container without this.
    '--userns=host',
    // The start script moves itself to another cgroup, which it cannot do for an init process of the engine.
    '--init=false',
    // Podman's default would be shared by all pods.
    '--pids-limit=-1',
    // The standard output is the link, which carries all traffic of the API server.
    '--log-driver=none',
    '--tmpfs=/run:exec',
    volume(record),
    ...proxyFlags(engine, '--env'),
    ...Object.entries(pulls?.proxies ?? {}).map(([name, value]) => `--env=ENGINE_${name}=${value}`),
    image,
    // The start script takes the node's index, and the programs that it runs besides those of every node.
    '0',
    ...(upstream ? ['etcd', ...CONTROL_PROGRAMS] : []),
  ]
}

/** The value of `--mount` is a line of CSV, and a path may have commas. */
const field = (name: string, value: string): string => `"${name}=${value.replaceAll('"', '""')}"`

/** The layers of images cannot be stored on the container's own overlay. `docker rm` leaves a volume, so labels must find it. */
function volume(record: LaunchedRecord): string {
  if (nodeOf(record).engine.name === 'podman') return '--volume=/var'
  return `--mount=type=volume,target=/var,${labelsOf(record)
    .map((label) => field('volume-label', label))
    .join()}`
}

/** Resolves when no container or volume has all these labels. @throws EngineError */
export async function removeContainers(engine: Engine, labels: readonly string[]): Promise<void> {
  const filters = ['--quiet', ...labels.map((label) => `--filter=label=${label}`)]
  await removeAll(engine, ['ps', '--all', ...filters], ['rm', '--force', '--volumes'])
  if (engine.name === 'docker') await removeAll(engine, ['volume', 'ls', ...filters], ['volume', 'rm'])
}

/** Podman cannot label a volume that ends with its container, so its name is kept in case `podman rm` leaves it. @throws EngineError */
export async function recordVolume(folder: string, record: LaunchedRecord): Promise<void> {
  const { engine } = nodeOf(record)
  if (engine.name !== 'podman') return
  const name = await callEngine(engine, [
    'inspect',
    '--format={{range .Mounts}}{{.Name}}{{end}}',
    containerName(record),
  ])
  await writeFileAtomically(join(folder, memberFile.volume), name)
}

/** Call it once the container is gone. @throws EngineError */
export async function removeRecordedVolume(engine: Engine, folder: string): Promise<void> {
  const name = (await readTextIfThere(join(folder, memberFile.volume))) ?? ''
  // The filter is a pattern, so a damaged name could match the volumes of others.
  if (/^[0-9a-f]{64}$/.test(name))
    await removeAll(engine, ['volume', 'ls', '--quiet', `--filter=name=^${name}$`], ['volume', 'rm'])
}

async function removeAll(engine: Engine, list: readonly string[], remove: readonly string[]): Promise<void> {
  const deadline = performance.now() + REMOVAL_TIMEOUT_MS
  for (let ids = await callEngine(engine, list); ids !== ''; ids = await callEngine(engine, list)) {
    try {
      await callEngine(engine, [...remove, ...ids.split('\n')])
    } catch (error) {
      // The engine refuses while it is removing the container itself.
      if (!(error instanceof EngineError) || performance.now() > deadline) throw error
      await pause(100)
    }
  }
}
