/** Produces the findings of `kobe doctor` about the container engine that `--containers` uses. */
import { existsSync, readFileSync } from 'node:fs'
import type { Engine } from './engine.ts'
import { EngineError, remoteAddress } from './engine.ts'
import { hasNodeImage } from './node-image.ts'
import { findSuitableEngine } from './suitable-engine.ts'

interface EngineFinding {
  readonly check: 'host'
  readonly subject: string
  readonly result: 'ok' | 'note' | 'warning' | 'error'
  readonly message: string
  readonly fix?: string
}

const ABOUT = { check: 'host', subject: 'container engine' } as const
const INOTIFY_LIMIT = '/proc/sys/fs/inotify/max_user_instances'

export const describeRemote = (engine: Engine): string | undefined =>
  remoteAddress(engine) && `clusters run at ${remoteAddress(engine)}, and every lease is root on that machine`

/**
 * Reports whether this machine has an enabled AppArmor profile for mysqld. Pods run unconfined, so that profile also
 * attaches to a mysqld that has the same path inside a pod.
 */
export const hasMysqlProfile = (): boolean =>
  existsSync('/etc/apparmor.d/usr.sbin.mysqld') && !existsSync('/etc/apparmor.d/disable/usr.sbin.mysqld')

export async function examineEngine(): Promise<EngineFinding[]> {
  try {
    const { engine, architecture, warnings, pulls } = await findSuitableEngine()
    const notes = [
      describeRemote(engine) ?? notesOnThisMachine(),
      (await hasNodeImage(engine)) ? [] : 'it lacks the node image, which the next start loads or builds',
      Object.entries(pulls.mirrors).flatMap(([registry, urls]) =>
        urls.length > 0 ? `nodes pull ${registry} through ${urls.join(', ')}` : [],
      ),
    ].flat()
    return [
      { ...ABOUT, result: 'ok', message: `${engine.name} answers, runs as root, and is for linux/${architecture}` },
      ...warnings.map((warning): EngineFinding => ({ ...ABOUT, ...warning, result: 'warning' })),
      ...notes.map((message): EngineFinding => ({ ...ABOUT, result: 'note', message })),
    ]
  } catch (error) {
    if (!(error instanceof EngineError)) throw error
    return [{ ...ABOUT, result: 'error', message: error.message, fix: error.fix }]
  }
}

function notesOnThisMachine(): string[] {
  const instances = existsSync(INOTIFY_LIMIT) ? Number(readFileSync(INOTIFY_LIMIT, 'utf8')) : undefined
  return [
    instances !== undefined &&
      instances < 512 &&
      `fs.inotify.max_user_instances is ${instances}; raise it to 512 if nodes or pods report "too many open files"`,
    hasMysqlProfile() &&
      "this machine's AppArmor profile usr.sbin.mysqld also confines MySQL in pods; unload it with `apparmor_parser -R`",
  ].filter((note) => note !== false)
}
