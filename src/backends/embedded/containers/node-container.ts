/** The container of a member with `workloads: containers`: how it is created, and how it is found and removed by its labels. */
import { existsSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { GROUP } from '../../../api/v1alpha1/resources.ts'
import { callEngine, type Engine, EngineError } from '../../../container-engine/engine.ts'
import type { LaunchedRecord } from '../lifecycle/member-runner.ts'
import { isBuildCurrent } from '../processes/clone-build.ts'
import { CorruptRecordError, type MemberRecord, NODE_CONTAINER, type NodeSettings } from '../records/member-record.ts'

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
    // The layers of images cannot be stored on the container's own overlay.
    ...['--tmpfs=/run:exec', '--volume=/var', `--publish=127.0.0.1::${NODE_CONTAINER.apiPort}`],
    ...PROXY_VARIABLES.map((name) => `--env=${name}`),
    ...code.map((name) => mount(join(ROOT, name), `/kobe/${name}`)),
    mount(folder, NODE_CONTAINER.folder),
    ...(existsSync(registries) ? [mount(registries, '/etc/containerd/certs.d')] : []),
    ...(isAttached ? ['--interactive', image, 'attached'] : [image, 'detached']),
    runsSources ? 'src/container-node/main.ts' : 'dist/container-node/main.js',
    record.launch.id,
  ]
}

/** The value is a line of CSV, and a path may have commas. */
const mount = (source: string, target: string): string =>
  `--mount=type=bind,"source=${realpathSync(source).replaceAll('"', '""')}",target=${target},readonly`

/** Resolves when no container has all these labels. Their volumes go with them. @throws EngineError */
export async function removeContainers(engine: Engine, labels: readonly string[]): Promise<void> {
  const list = ['ps', '--all', '--quiet', ...labels.map((label) => `--filter=label=${label}`)]
  const deadline = performance.now() + REMOVAL_TIMEOUT_MS
  for (let ids = await callEngine(engine, list); ids !== ''; ids = await callEngine(engine, list)) {
    try {
      await callEngine(engine, ['rm', '--force', '--volumes', ...ids.split('\n')])
    } catch (error) {
      // The engine refuses while it is removing the container itself.
      if (!(error instanceof EngineError) || performance.now() > deadline) throw error
      await pause(100)
    }
  }
}
