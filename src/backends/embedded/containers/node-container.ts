/** The container of a member with `workloads: containers`: how it is created, and how it is found and removed by its labels. */
import { existsSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { GROUP } from '../../../api/v1alpha1/resources.ts'
import { callEngine, type Engine, EngineError } from '../../../container-engine/engine.ts'
import type { LaunchedRecord } from '../lifecycle/member-runner.ts'
import { isBuildCurrent } from '../processes/clone-build.ts'
import { readTextIfThere, writeFileAtomically } from '../records/atomic-file.ts'
import {
  CorruptRecordError,
  type MemberRecord,
  memberFile,
  NODE_CONTAINER,
  type NodeSettings,
} from '../records/member-record.ts'

const ROOT = join(import.meta.dirname, '..', '..', '..', '..')
const REMOVAL_TIMEOUT_MS = 20_000
/** containerd reads the layout in which both engines keep the CAs of registries. */
const REGISTRY_CAS = { docker: '/etc/docker/certs.d', podman: '/etc/containers/certs.d' }
const PROXY_VARIABLES = ['HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY'].flatMap((name) => [name, name.toLowerCase()])

export const stateLabel = (stateDir: string): string => `${GROUP}/state=${stateDir}`

export const labelsOf = (record: LaunchedRecord): string[] => [
  stateLabel(nodeOf(record).stateDir),
  `${GROUP}/launch=${record.launch.id}`,
]

export const containerName = ({ name, launch }: LaunchedRecord): string => `kobe-${name}-${launch.id.slice(0, 8)}`

export function nodeOf({ name, node }: MemberRecord): NodeSettings {
  if (node === undefined) throw new CorruptRecordError(`the record of ${name} names no container engine`)
  return node
}

/** An attached container ends when the standard input of the engine's client closes. */
export function runArguments(folder: string, record: LaunchedRecord, isAttached: boolean): string[] {
  const { engine, image } = nodeOf(record)
  const runsSources = import.meta.url.endsWith('.ts') && !isBuildCurrent(ROOT)
  const code = ['package.json', ...(runsSources ? ['src', 'node_modules'] : ['dist'])]
  const registries = REGISTRY_CAS[engine.name]
  return [
    ...['run', '--rm', '--pull=never', `--name=${containerName(record)}`, `--hostname=${record.name}`],
    ...labelsOf(record).map((label) => `--label=${label}`),
    ...['--privileged', '--cgroupns=private', '--userns=host', '--init=false', '--pids-limit=-1', '--log-driver=none'],
    ...['--tmpfs=/run:exec', volume(record), `--publish=127.0.0.1::${NODE_CONTAINER.apiPort}`],
    ...PROXY_VARIABLES.map((name) => `--env=${name}`),
    ...code.map((name) => mount(join(ROOT, name), `/kobe/${name}`)),
    mount(folder, NODE_CONTAINER.folder),
    ...(existsSync(registries) ? [mount(registries, '/etc/containerd/certs.d')] : []),
    ...(isAttached ? ['--interactive', image, 'attached'] : [image, 'detached']),
    runsSources ? 'src/container-node/main.ts' : 'dist/container-node/main.js',
    record.launch.id,
  ]
}

/** The value of `--mount` is a line of CSV, and a path may have commas. */
const field = (name: string, value: string): string => `"${name}=${value.replaceAll('"', '""')}"`

const mount = (source: string, target: string): string =>
  `--mount=type=bind,${field('source', realpathSync(source))},target=${target},readonly`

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
