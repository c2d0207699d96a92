/** Implements `kobe down`, which stops a running `kobe up`, or the processes that a crashed `kobe up` left behind. */

import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import {
  describeRunningContainers,
  removeContainersOf,
} from '../../../backends/embedded/containers/state-containers.ts'
import { createEmbeddedBackend } from '../../../backends/embedded/embedded-backend.ts'
import { createLauncher, memberNodeFlags } from '../../../backends/embedded/launcher.ts'
import { stopMember } from '../../../backends/embedded/lifecycle/stop-all.ts'
import { isAlive, type ProcessIdentity, signalProcess } from '../../../backends/embedded/processes/process-identity.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { plural } from '../../../base/plural.ts'
import { shellQuoted } from '../../../base/shell-quoted.ts'
import { systemClock } from '../../../kube/clock.ts'
import { silentLog } from '../../../kube/log.ts'
import {
  memberNames,
  refuseForeignEntries,
  removeStateDir,
  type StateDir,
  stateDirAt,
} from '../../../operator/start/state-dir.ts'
import { isKobeState } from '../../../operator/start/state-owner.ts'
import type { CommandContext } from '../../define-command.ts'
import { describeLeases, isInMemory, listHeldLeases, withHost } from '../../local-kobe/held-leases.ts'
import { describeStop, readNodeWork } from '../../local-kobe/node-work.ts'
import { runningProcess } from '../../local-kobe/run-lock.ts'
import { type HeldLease, settingsIfReadable, type UpSettings } from '../../local-kobe/settings.ts'
import { confirm } from '../../terminal/choose.ts'
import { EXIT, UserError, usageError } from '../../user-error.ts'

const STOP_TIMEOUT_MS = 30_000
const LEFT_ON_HOST =
  'warning: this state had no embedded host, and this command neither checks nor changes another host. Unless you deleted them, ' +
  'pools and leases are still there, and k3s, vkobe and capi members keep running. To list them, run `kubectl get kobe -A` on that ' +
  'host. Start Kobe there again before you delete the leases and pools. The CRDs also stay, as do the AccessPolicy local-admin and ' +
  'the admin token in the Secret kobe-local-admin, if `kobe up` created them.'
const NOT_RECORDED =
  'This state may hold registered clusters and unfinished node operations. To list them, start Kobe and run `kobe cluster list`.'
const LEASES_UNKNOWN =
  'The leases of this state cannot be read, and deleting it destroys every cluster in it, also the leased ones. ' +
  'To list the leases, start Kobe and run `kobe list`.'

interface DownOptions {
  readonly stateDir: string
  readonly purge: boolean
  readonly yes: boolean
  /** True if the state directory was found by searching the parent folders, and not given with `--state-dir`. */
  readonly isOfParent: boolean
}

export async function runDown(options: DownOptions, context: CommandContext): Promise<void> {
  const { stateDir, purge } = options
  const { output } = context
  const say = (stopped: boolean, message: string) => output.result({ stopped, message }, () => output.line(message))
  const dir = stateDirAt(stateDir)
  if (purge) refuseForeignEntries(dir)
  if (!isKobeState(dir.path)) {
    await say(false, `Nothing is running here: ${stateDir} ${absence(stateDir)}`)
    return
  }
  // The state directory is inspected before Kobe is stopped, because `kobe up --memory` deletes its own state when it stops.
  const hasNoHost = !existsSync(dir.host) && [dir.hostKubeconfig, dir.members].some(existsSync)
  const { running, atStake } = await agreeOnLoss(options, context, hasNoHost)
  if (running !== undefined) {
    output.progress(`stopping process ${running.pid}`)
    await stop(running, dir)
  }
  const left = existsSync(dir.path) ? await stopLeftovers(dir) : 0
  if (purge) await removeContainersOf(dir.path).then(() => removeStateDir(dir))
  output.progressDone()
  await say(running !== undefined, describe(running !== undefined, left, dir, atStake.lost.length))
  for (const note of await whatStays(dir, hasNoHost)) output.note(note)
}

/**
 * Returns the running process and what stopping it loses, once the user has agreed to that. Kobe grants leases and starts
 * operations while the question is open, so it is asked again if the answer did not cover everything.
 */
async function agreeOnLoss(options: DownOptions, context: CommandContext, hasNoHost: boolean) {
  const dir = stateDirAt(options.stateDir)
  let agreed: readonly string[] | undefined
  for (;;) {
    const running = await runningProcess(dir.lockFile)
    const atStake = await findAtStake(dir, context, {
      purge: options.purge,
      hasNoHost,
      isRunning: running !== undefined,
    })
    if (agreed !== undefined) {
      if (atStake.subjects.every((one) => agreed?.includes(one))) return { running, atStake }
      context.output.note('This has changed while you were asked.')
    }
    if (!(await approve(atStake, options, context))) return { running, atStake }
    agreed = atStake.subjects
  }
}

async function whatStays({ path }: StateDir, hasNoHost: boolean): Promise<string[]> {
  const onHost = hasNoHost && !isKobeState(path) ? LEFT_ON_HOST : undefined
  return [onHost, await describeRunningContainers(path)].filter((note) => note !== undefined)
}

interface AtStake {
  /** The leases whose clusters this `kobe down` would destroy. */
  readonly lost: readonly HeldLease[]
  /** True if a purge would destroy clusters, and nothing says which of them are leased. */
  readonly hasUnknownLeases: boolean
  /** The lines of the warning that name the affected node operations and registered clusters. */
  readonly nodeLines: readonly string[]
  /** Identifies each affected lease, operation and cluster, without the details that change all the time. */
  readonly subjects: readonly string[]
}

async function findAtStake(
  dir: StateDir,
  context: CommandContext,
  { purge, hasNoHost, isRunning }: Readonly<Record<'purge' | 'hasNoHost' | 'isRunning', boolean>>,
): Promise<AtStake> {
  const { leases, nodeWork, storage, seeded, namespace } = await currentSettings(dir, context, isRunning)
  // Without the recorded namespace, an empty list may only mean that the leases are in another one.
  const isKnown = leases !== undefined && (leases.length > 0 || namespace !== undefined)
  const hasUnknownLeases = purge && !isKnown && memberNames(dir).length > 0
  const isDiscarded = purge || storage === 'memory'
  const lost = (leases ?? []).filter(isDiscarded ? (lease) => !hasNoHost || lease.storage !== 'elsewhere' : isInMemory)
  const losesHost = isDiscarded && !hasNoHost
  const ofLeases = { lost, hasUnknownLeases, subjects: subjectsOf(lost, nodeWork, losesHost) }
  if (nodeWork !== undefined) return { ...ofLeases, nodeLines: describeStop(nodeWork, losesHost) }
  return { ...ofLeases, nodeLines: losesHost && seeded ? [NOT_RECORDED] : [] }
}

const subjectsOf = (lost: readonly HeldLease[], nodeWork: UpSettings['nodeWork'], losesHost: boolean): string[] => [
  ...lost.map(({ id }) => `lease ${id}`),
  ...(nodeWork?.operations ?? []).map(({ name }) => `operation ${name}`),
  ...((losesHost && nodeWork?.clusters) || []).map((name) => `cluster ${name}`),
]

/**
 * Returns the settings of `kobe up`. If the host's API can be asked, its current leases and node operations replace
 * those that the settings file recorded.
 */
async function currentSettings(
  dir: StateDir,
  { env, output }: CommandContext,
  isRunning: boolean,
): Promise<UpSettings> {
  const settings = settingsIfReadable(dir.settingsFile)
  // A clean stop records the leases in the settings file. After a crash that record is missing, so the host's API
  // server is asked, because it may still be running.
  if (!isRunning && settings.leases !== undefined) return settings
  const { namespace = env.namespace } = settings
  const current = await withHost(dir, async (client) => ({
    leases: await listHeldLeases(client, namespace),
    nodeWork: await readNodeWork(client, namespace),
  })).catch((error: unknown) => {
    // The error is only a warning, because an API server that does not answer must not prevent stopping Kobe.
    if (isRunning) output.note(`warning: the leases that this may end are not known: ${errorMessage(error)}`)
    return undefined
  })
  return { ...settings, ...current }
}

/** Says what is at stake, and asks for consent on a terminal. Returns true if it has asked. */
async function approve(atStake: AtStake, options: DownOptions, context: CommandContext): Promise<boolean> {
  const { lost, hasUnknownLeases, nodeLines } = atStake
  const cause = options.purge ? 'Deleting the state destroys' : 'Stopping Kobe discards what is in memory, and so'
  const leaseLines = lost.length > 0 ? describeLeases(lost, (count) => `${cause} the clusters of ${count}`) : []
  if (hasUnknownLeases) leaseLines.push(LEASES_UNKNOWN)
  if (leaseLines.length + nodeLines.length === 0) return false
  context.output.note([...leaseLines, ...nodeLines])
  if (options.isOfParent && leaseLines.length > 0)
    throw usageError(
      `this Kobe runs in a parent folder, so it was not stopped: ${options.stateDir}`,
      `to stop it, run \`kobe down --state-dir ${shellQuoted(options.stateDir)}\``,
    )
  if (options.yes || context.ask === undefined) return false
  if (!(await confirm(context, 'Continue?'))) throw new UserError('nothing was stopped or deleted')
  return true
}

async function stop(running: ProcessIdentity, dir: StateDir): Promise<void> {
  await signalProcess(running, 'SIGTERM')
  const deadline = systemClock.monotonic() + STOP_TIMEOUT_MS
  while (await isAlive(running)) {
    if (systemClock.monotonic() > deadline) {
      throw new UserError(`process ${running.pid} did not stop within ${STOP_TIMEOUT_MS / 1000} s`, {
        fix: `check ${dir.operatorLog}; it is safe to \`kill -9 ${running.pid}\` and run \`kobe down\` again`,
        exitCode: EXIT.timeout,
      })
    }
    await systemClock.after(50)
  }
}

const absence = (path: string): string => (existsSync(path) ? 'holds no state of Kobe' : 'does not exist')

function describe(stopped: boolean, left: number, dir: StateDir, lost: number): string {
  const what = stopped
    ? 'Stopped'
    : left > 0
      ? `Stopped ${plural(left, 'process', 'processes')} left by an earlier run`
      : 'Nothing was running'
  if (!isKobeState(dir.path)) return `${what}; the state is removed.`
  if (settingsIfReadable(dir.settingsFile).storage === 'memory')
    return `${what}; embedded clusters that were in memory are gone. --purge removes the rest of the state.`
  const exception = lost > 0 ? `, but not the clusters of ${plural(lost, 'lease')}, which were in memory` : ''
  return `${what}; the state is kept${exception}.`
}

/** Stops the host and member processes that a crashed `kobe up` left running, keeps their files, and returns how many were running. */
async function stopLeftovers(dir: StateDir): Promise<number> {
  const common = { clock: systemClock, log: silentLog }
  const backend = createEmbeddedBackend({ stateDir: dir.path, ...common })
  const hosts = createLauncher({ stateDir: dir.path, nodeFlags: memberNodeFlags, ...common })
  const name = basename(dir.host)
  try {
    const members = await backend.stopAll()
    const host = await stopMember(() => hosts.stop(name, 'host'), systemClock)
    const stuck = [...members.stuck, ...(host === 'stuck' ? ['the host API'] : [])]
    if (stuck.length > 0) {
      throw new UserError(`could not stop ${stuck.join(', ')}`, {
        fix: 'find their processes with `ps`, kill them, and run `kobe down` again',
      })
    }
    return members.running + (host === 'stopped' ? 1 : 0)
  } finally {
    await backend.close()
    await hosts.close()
  }
}
