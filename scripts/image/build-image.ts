/** Builds a Dockerfile with buildah in a chroot, which needs root but no container engine. */
import { execFileSync } from 'node:child_process'
import { globSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { ensureTool } from '../assets/install-tools.ts'
import { npmCacheVolume, packLocalBase } from './local-base.ts'

export interface ImageBuild {
  /** The folder with the Dockerfile. */
  readonly context: string
  /** The build argument BASE. Default: a base packed from this machine. */
  readonly base?: string | undefined
  /** Folders that take the place of stages, by their names. */
  readonly stages?: Readonly<Record<string, string>>
  /** The full tag, such as `localhost/kobe:0.1.0`. */
  readonly tag: string
  /** Where the image is written, in the format of `docker save`. */
  readonly archive: string
  /** Makes one layer, without the files of the base that the build has deleted. */
  readonly squash?: boolean
}

export function buildImage({ context, base, stages = {}, tag, archive, squash = false }: ImageBuild): void {
  if (process.getuid?.() !== 0) throw new Error('building without a container engine needs root; use `docker build .`')
  const work = mkdtempSync(join(tmpdir(), 'kobe-image-'))
  try {
    const buildah = buildahIn(work)
    const from = `--build-arg=BASE=${base ?? `docker-archive:${packLocalBase(work)}`}`
    const volumes = base === undefined ? [`--volume=${npmCacheVolume()}`] : []
    const sandbox = ['--isolation=chroot', '--network=host', ...volumes, ...currentLimits()]
    const given = Object.entries(stages).map(([name, folder]) => `--build-context=${name}=${folder}`)
    buildah('build', ...sandbox, ...given, from, `--squash=${squash}`, `--tag=${tag}`, context)
    mkdirSync(dirname(archive), { recursive: true })
    rmSync(`${archive}.new`, { force: true })
    buildah('push', tag, `docker-archive:${archive}.new:${tag}`)
    renameSync(`${archive}.new`, archive)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}

/** A buildah whose storage and configuration are all in `work`. */
function buildahIn(work: string): (verb: string, ...args: string[]) => void {
  const program = ensureTool('buildah')
  if (typeof program !== 'string') throw new Error(program.skipped)
  const [settings, policy] = [join(work, 'containers.conf'), join(work, 'policy.json')]
  // buildah looks for netavark even when it uses the host's network.
  const helpers = globSync(join(program, '../../{bin,lib/*,libexec/*}/netavark')).map(dirname)
  writeFileSync(settings, `[engine]\nhelper_binaries_dir = ${JSON.stringify(helpers)}\n`)
  writeFileSync(policy, JSON.stringify({ default: [{ type: 'insecureAcceptAnything' }] }))
  const storage = ['--storage-driver=vfs', `--root=${join(work, 'storage')}`, `--runroot=${join(work, 'run')}`]
  const env = { ...process.env, CONTAINERS_CONF: settings, TMPDIR: work }
  return (verb, ...args) => {
    execFileSync(program, [...storage, verb, `--signature-policy=${policy}`, ...args], { env, stdio: ['ignore', 2, 2] })
  }
}

/** By default buildah raises these limits, which root in a container may not do. */
function currentLimits(): string[] {
  const script = 'echo --ulimit=nofile=$(ulimit -Sn):$(ulimit -Hn) --ulimit=nproc=$(ulimit -Su):$(ulimit -Hu)'
  return execFileSync('bash', ['-c', script], { encoding: 'utf8' }).trim().replaceAll('unlimited', '-1').split(' ')
}
