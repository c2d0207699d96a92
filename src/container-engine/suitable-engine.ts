/** Finds an engine that can run a node, which needs real privileges and mounts files of this machine. */
import { release } from 'node:os'
import { processEnv } from '../config.ts'
import { callEngine, type Engine, EngineError, findEngine } from './engine.ts'

const LIMIT = { timeoutMs: 10_000 }

/** @throws EngineError */
export async function findSuitableEngine(system = `${process.platform}/${process.arch}`): Promise<Engine> {
  if (system !== 'linux/x64')
    throw new EngineError(
      `--containers needs Linux on amd64, and this is ${system}`,
      'leave it out to get simulated pods, or lease from a k3s or vkobe pool',
    )
  const engine = await findEngine()
  return await (engine.name === 'docker' ? checkDocker(engine) : checkPodman(engine))
}

async function checkDocker(found: Engine): Promise<Engine> {
  const host = await callEngine(found, ['context', 'inspect', '--format', '{{.Endpoints.docker.Host}}'], LIMIT)
  if (!host.startsWith('unix://')) throw remote(found, 'unset DOCKER_HOST, or run `docker context use default`')
  const engine = { ...found, host }
  // Some versions of `docker info` succeed without a daemon.
  await callEngine(engine, ['version'], LIMIT)
  const format = '{{.KernelVersion}} {{.OperatingSystem}} {{.SecurityOptions}}'
  const info = await callEngine(engine, ['info', '--format', format], LIMIT)
  if (info.includes('name=rootless')) throw rootless(engine, "use the system's daemon: `docker context use default`")
  if (!info.startsWith(`${release()} `) || info.includes('Docker Desktop'))
    throw remote(engine, 'use Docker Engine on this machine; Docker Desktop runs in a virtual machine')
  return engine
}

async function checkPodman(engine: Engine): Promise<Engine> {
  const fix = 'unset CONTAINER_HOST and CONTAINER_CONNECTION, and use a Podman on this machine'
  if (processEnv()['CONTAINER_HOST'] || processEnv()['CONTAINER_CONNECTION']) throw remote(engine, fix)
  const asRoot = 'run Kobe and `podman build` as root, or use Docker'
  if (process.getuid?.() !== 0) throw rootless(engine, asRoot)
  const { host } = JSON.parse(await callEngine(engine, ['info', '--format', 'json'], LIMIT))
  if (host.serviceIsRemote) throw remote(engine, fix)
  if (host.security.rootless) throw rootless(engine, asRoot)
  return engine
}

const remote = ({ name }: Engine, fix: string): EngineError =>
  new EngineError(`${name} uses a remote engine, which cannot mount Kobe's files into a node`, fix)

const rootless = ({ name }: Engine, fix: string): EngineError =>
  new EngineError(`${name} is rootless, and a node needs a privileged container`, fix)
