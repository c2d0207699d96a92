/** Defines how the container of a member with `workloads: containers` is created, and finds and removes it by its labels. */

import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { GROUP } from '../../../api/v1alpha1/resources.ts'
import { writeWhole } from '../../../net/write-file.ts'
import { callEngine, type Engine, EngineError } from '../container-engine/engine.ts'
import { CONTROL_PROGRAMS } from '../container-engine/kubernetes-programs.ts'
import { proxyFlags } from '../container-engine/proxies.ts'
import type { LaunchedRecord } from '../lifecycle/member-runner.ts'
import { readTextIfThere } from '../records/member-folder.ts'
import { CorruptRecordError, type MemberRecord, memberFile, type NodeSettings } from '../records/member-record.ts'

const REMOVAL_TIMEOUT_MS = 20_000
const MEASURE_TIMEOUT_MS = 8_000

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

/**
 * Returns the arguments of the engine's `run` command for a member. The container has no bind mount and no published
 * port, so the engine may be on any machine.
 */
export function runArguments(record: LaunchedRecord): string[] {
  const { engine, architecture, image, pulls, upstream } = nodeOf(record)
  return [
    ...['run', '--rm', '--interactive', '--pull=never', `--name=${containerName(record)}`, `--hostname=${record.name}`],
    ...labelsOf(record).map((label) => `--label=${label}`),
    // The platform is explicit, because DOCKER_DEFAULT_PLATFORM may name another one, for which the engine would refuse the image.
    ...(architecture ? [`--platform=linux/${architecture}`] : []),
    // The kubelet and containerd need privileges to mount file systems and to create namespaces and cgroups.
    '--privileged',
    // The kubelet must see only the node's own cgroups.
    '--cgroupns=private',
    // An engine that remaps user IDs refuses a privileged container without this flag.
    '--userns=host',
    // The container has no init process, because the start script moves itself to another cgroup and could not move the
    // engine's init process along.
    '--init=false',
    // Podman's default limit on processes would be shared by all pods of the node.
    '--pids-limit=-1',
    // The engine must not log the container's stdout, because it carries all traffic to and from the API server.
    '--log-driver=none',
    '--tmpfs=/run:exec',
    volume(record),
    ...proxyFlags(engine, '--env'),
    ...Object.entries(pulls?.proxies ?? {}).map(([name, value]) => `--env=ENGINE_${name}=${value}`),
    image,
    // The start script's arguments are the node's index and the programs to run in addition to those that every node runs.
    '0',
    ...(upstream ? ['etcd', ...CONTROL_PROGRAMS] : []),
  ]
}

/**
 * Returns the free space on the disk of the engine's volumes, in MiB. A container measures it, because the engine may
 * be on another machine, and neither Docker nor Podman reports it.
 * @throws EngineError if that container cannot run.
 */
export async function freeVolumeMib(record: LaunchedRecord): Promise<number> {
  const { engine, architecture, image } = nodeOf(record)
  const args = [
    ...['run', '--rm', '--pull=never', '--network=none', '--entrypoint=df', volume(record)],
    ...labelsOf(record).map((label) => `--label=${label}`),
    ...(architecture ? [`--platform=linux/${architecture}`] : []),
    ...[image, '--block-size=1M', '--output=avail', '/var'],
  ]
  return Number((await callEngine(engine, args, { timeoutMs: MEASURE_TIMEOUT_MS })).split('\n').at(-1))
}

/** Quotes one field of a `--mount` value. That value is a line of CSV, and a path in it may contain commas. */
const field = (name: string, value: string): string => `"${name}=${value.replaceAll('"', '""')}"`

/**
 * Returns the flag that puts `/var` on a volume, because image layers cannot be stored on the container's own overlay
 * file system. Under Docker the volume is labelled, so that it can be found after a plain `docker rm` has left it
 * behind.
 */
function volume(record: LaunchedRecord): string {
  if (nodeOf(record).engine.name === 'podman') return '--volume=/var'
  return `--mount=type=volume,target=/var,${labelsOf(record)
    .map((label) => field('volume-label', label))
    .join()}`
}

/**
 * Removes the containers and volumes that have all these labels, and resolves when none is left.
 * @throws EngineError if the engine does not answer or keeps refusing.
 */
export async function removeContainers(engine: Engine, labels: readonly string[]): Promise<void> {
  const filters = ['--quiet', ...labels.map((label) => `--filter=label=${label}`)]
  await removeAll(engine, ['ps', '--all', ...filters], ['rm', '--force', '--volumes'])
  if (engine.name === 'docker') await removeAll(engine, ['volume', 'ls', ...filters], ['volume', 'rm'])
}

/**
 * Saves the name of the container's Podman volume in the member's folder, in case `podman rm` leaves the volume behind.
 * Podman cannot label an anonymous volume.
 * @throws EngineError if the container cannot be inspected.
 */
export async function recordVolume(folder: string, record: LaunchedRecord): Promise<void> {
  const { engine } = nodeOf(record)
  if (engine.name !== 'podman') return
  const name = await callEngine(engine, [
    'inspect',
    '--format={{range .Mounts}}{{.Name}}{{end}}',
    containerName(record),
  ])
  await writeWhole(join(folder, memberFile.volume), name)
}

/**
 * Removes the Podman volume whose name `recordVolume` has saved. Call it only after the container is gone.
 * @throws EngineError if the engine does not answer or keeps refusing.
 */
export async function removeRecordedVolume(engine: Engine, folder: string): Promise<void> {
  const name = (await readTextIfThere(join(folder, memberFile.volume))) ?? ''
  // The name is validated because the filter is a regular expression, so a corrupt name could match other people's volumes.
  if (/^[0-9a-f]{64}$/.test(name))
    await removeAll(engine, ['volume', 'ls', '--quiet', `--filter=name=^${name}$`], ['volume', 'rm'])
}

async function removeAll(engine: Engine, list: readonly string[], remove: readonly string[]): Promise<void> {
  const deadline = performance.now() + REMOVAL_TIMEOUT_MS
  for (let ids = await callEngine(engine, list); ids !== ''; ids = await callEngine(engine, list)) {
    try {
      await callEngine(engine, [...remove, ...ids.split('\n')])
    } catch (error) {
      // The removal is retried, because the engine refuses it while it is already removing the container itself.
      if (!(error instanceof EngineError) || performance.now() > deadline) throw error
      await pause(100)
    }
  }
}
