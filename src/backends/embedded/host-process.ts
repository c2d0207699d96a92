/**
 * Starts the host API server of `kobe up`, which stores Kobe's own objects. It runs in a detached process, which the
 * next `kobe up` adopts.
 */

import { X509Certificate } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { CodedError } from '../../base/error-code.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isEndingSoon } from '../../core/certificates/plan-certificates.ts'
import type { TokenRecord } from '../../embedded-kubernetes/control-plane/index.ts'
import type { KubeconfigOrigin } from '../../kube/client/kubeconfig-fields.ts'
import { type Clock, systemClock } from '../../kube/clock.ts'
import { type Log, silentLog } from '../../kube/log.ts'
import {
  createLauncher,
  type Launcher,
  type LaunchSpec,
  type LaunchState,
  memberNodeFlags,
  renderAdminKubeconfig,
} from './launcher.ts'
import { createHealthProbe } from './lifecycle/health-probe.ts'
import { makePki } from './lifecycle/member-control.ts'
import { damagedFiles, hasDatabase } from './records/damaged-files.ts'
import { openMemberFolder } from './records/member-folder.ts'
import { memberFile, type Storage } from './records/member-record.ts'

export interface StartHostOptions {
  /** The host's folder for keys, data and log. */
  readonly stateDir: string
  /** The port to listen on. The default, 0, selects a free port, which the host keeps across restarts. */
  readonly port?: number
  readonly storage: Storage
  /** The version that `/version` reports, such as `v1.36.3`. */
  readonly version?: string
  /** The address to listen on. The default is `127.0.0.1`. */
  readonly host?: string
  readonly tokens?: readonly TokenRecord[]
  readonly extraSans?: readonly string[]
  /** The addresses and CIDR ranges at which the host may call webhooks. */
  readonly webhookAllow?: readonly string[]
  readonly nodePath?: string
  /** The folder in which Node.js caches compiled code. The default is `compile-cache` beside `stateDir`, which the members use too. */
  readonly compileCacheDir?: string
  /** How long to wait for the host's first answer. The default is 20 s. */
  readonly timeoutMs?: number
  readonly clock?: Clock
  readonly log?: Log
}

export interface HostHandle {
  /** The admin kubeconfig, as YAML. */
  readonly kubeconfig: string
  /** Where the kubeconfig of an external host comes from. */
  readonly origin?: KubeconfigOrigin
  readonly url: string
  /** The CA certificate, in PEM format. */
  readonly caCert: string
  readonly pid: number
  /** True if the host was already running. */
  readonly adopted: boolean
  /** A description of each stored object that is corrupt. Such an object stays set aside until it is recreated or deleted. */
  readonly damaged: readonly string[]
  /** The damaged files that this start has written anew. The host has new keys then. */
  readonly rewritten?: readonly string[]
  /** The message for the user if the storage has lost acknowledged writes. */
  readonly lostWrites?: string | undefined
  /** Stops the host. If its storage is `memory`, this also removes its folder. */
  stop(): Promise<void>
  /** Stops the host and removes its folder. */
  destroy(): Promise<void>
  /** Leaves the host running, but stops restarting it when it dies. */
  close(): Promise<void>
}

/**
 * A failure to start the host. Its `code` is one of the codes of `LaunchState`, or another such as `Timeout`, and its
 * message says what to do.
 */
export class HostStartError extends CodedError<string> {
  override readonly name = 'HostStartError'
}

/** The UID under which the launcher runs the host. It is a constant, because a state directory has only one host. */
const uid = 'host'
const defaultTimeoutMs = 20_000
const endTimeoutMs = 15_000
/** The start errors that `startHost` reports at once, instead of waiting for another attempt. */
const fatalCodes: ReadonlySet<string> = new Set(['PortTaken', 'NoSpace', 'NoPermission'])

/** Starts the host, or adopts the one that is already running. While the returned handle is open, the host is restarted if it dies. */
export async function startHost(options: StartHostOptions): Promise<HostHandle> {
  const folder = resolve(options.stateDir)
  const clock = options.clock ?? systemClock
  const launcher = createLauncher({
    ...options,
    stateDir: dirname(folder),
    compileCacheDir: options.compileCacheDir ?? join(dirname(folder), 'compile-cache'),
    nodeFlags: memberNodeFlags,
    clock,
    log: options.log ?? silentLog,
  })
  const host = { launcher, clock, folder, spec: hostSpec(basename(folder), options) }
  try {
    return await waitForHost(host, options.timeoutMs ?? defaultTimeoutMs)
  } catch (error) {
    const hangs = error instanceof HostStartError && error.code === 'Timeout'
    if (hangs) await launcher.stop(host.spec.name, uid)
    await launcher.close()
    throw error
  }
}

interface Host {
  readonly launcher: Launcher
  readonly clock: Clock
  readonly folder: string
  readonly spec: LaunchSpec
}

function hostSpec(name: string, options: StartHostOptions): LaunchSpec {
  const { storage, version, host, port, tokens, extraSans } = options
  return omitUndefined({
    name,
    uid,
    storage,
    version,
    host,
    port,
    tokens,
    extraSans,
  })
}

async function waitForHost(host: Host, timeoutMs: number): Promise<HostHandle> {
  const { launcher, spec } = host
  const rewritten = await discardDamagedFiles(host)
  const before = await launcher.peek(spec.name, uid)
  refuseOtherStorage(spec, before)
  const renews = before !== undefined && (await certificatesEndSoon(host))
  const adopted = before?.state === 'Running' && !renews && (await answers(host))
  if (before !== undefined && !adopted) await stopExisting(host, before)
  if (renews) await openMemberFolder(host.folder).create(() => makePki(spec))
  const first = await launcher.ensure(spec)
  const state = first.state === 'Running' ? first : await untilRunning(host, first, timeoutMs)
  return { ...(await hostHandle(host, state, adopted)), rewritten }
}

/**
 * Removes the host's record if it or a key is damaged, and returns the damaged files. The start then writes a new record
 * and new keys around the existing database, which alone cannot be made anew.
 */
async function discardDamagedFiles(host: Host): Promise<string[]> {
  const { launcher, spec, folder } = host
  const damaged = await damagedFiles(folder)
  if (damaged.length === 0) return []
  if (spec.storage === 'sqlite' && !hasDatabase(folder)) {
    const files = [...new Set([join(folder, memberFile.data), ...damaged])].join(', ')
    throw new HostStartError('StorageCorrupt', `the host control plane cannot start, because of damage to ${files}`)
  }
  await untilGone(host, () => launcher.stop(spec.name, uid))
  await rm(join(folder, memberFile.record))
  return damaged
}

/**
 * Reports whether the host's certificates expire soon. Only the CA is checked, because the serving and admin
 * certificates expire with it, after ten years.
 */
async function certificatesEndSoon({ launcher, clock, spec }: Host): Promise<boolean> {
  const caCert = (await launcher.credentials(spec.name, uid))?.pki.caCert
  return caCert !== undefined && isEndingSoon(new X509Certificate(caCert).validToDate.getTime(), clock.now())
}

/** Reports whether the host passes a health probe. A running process is not enough, because it may hang. */
async function answers({ launcher, spec }: Host): Promise<boolean> {
  const credentials = await launcher.credentials(spec.name, uid)
  if (credentials === undefined) return false
  const probe = createHealthProbe()
  const { healthy } = await probe.check(credentials)
  probe.close()
  return healthy
}

/**
 * Stops a host that cannot be adopted. An in-memory host whose process has died has lost its data, so it is destroyed
 * and created anew. Any other host is stopped deliberately, so that it restarts with the currently requested port and
 * version, and its earlier crashes do not count.
 */
async function stopExisting(host: Host, { code }: LaunchState): Promise<void> {
  const { launcher, spec } = host
  const end = code === 'DataLost' ? launcher.destroy : launcher.stop
  await untilGone(host, () => end(spec.name, uid))
}

/**
 * Throws if the state folder has a host with another storage type, unless that host has already lost its data. Changing
 * the type would lose stored data, or wrongly suggest that data in memory is kept.
 */
function refuseOtherStorage(spec: LaunchSpec, before: LaunchState | undefined): void {
  const found = before?.code === 'DataLost' ? undefined : before?.storage
  if (found === undefined || found === spec.storage) return
  const message = `the state folder holds a host with storage ${found}, not ${spec.storage}: choose that storage, or another state folder`
  throw new HostStartError('StorageDiffers', message)
}

async function untilRunning(host: Host, first: LaunchState, timeoutMs: number): Promise<LaunchState> {
  const { launcher, clock, spec } = host
  const deadline = clock.monotonic() + timeoutMs
  let state = first
  while (state.state !== 'Running') {
    if (state.state === 'Failed' || state.state === 'Unschedulable' || fatalCodes.has(state.code ?? ''))
      throw new HostStartError(
        state.code ?? state.state,
        `the host control plane cannot start: ${state.lastCrash ?? state.message}`,
      )
    const leftMs = deadline - clock.monotonic()
    if (leftMs <= 0)
      throw new HostStartError(
        'Timeout',
        `the host control plane did not answer within ${timeoutMs / 1000} s: ${state.message}`,
      )
    await nextChange(host, leftMs)
    state = await launcher.ensure(spec)
  }
  return state
}

/** Resolves at the next event of the host, or after at most 200 ms in case an event was missed. */
async function nextChange({ launcher, clock }: Host, maxMs: number): Promise<void> {
  const changed = new AbortController()
  const unsubscribe = launcher.subscribe(() => changed.abort())
  await clock.after(Math.min(maxMs, 200), changed.signal)
  unsubscribe()
}

async function untilGone(
  host: Host,
  end: () => Promise<{ gone: boolean; remaining: readonly string[] }>,
): Promise<void> {
  const deadline = host.clock.monotonic() + endTimeoutMs
  for (;;) {
    const { gone, remaining } = await end()
    if (gone) return
    if (host.clock.monotonic() >= deadline)
      throw new HostStartError('Timeout', `still there after ${endTimeoutMs / 1000} s: ${remaining.join(', ')}`)
    await nextChange(host, deadline - host.clock.monotonic())
  }
}

async function hostHandle(host: Host, state: LaunchState, adopted: boolean): Promise<HostHandle> {
  const { launcher, spec } = host
  const credentials = await launcher.credentials(spec.name, uid)
  if (credentials === undefined || state.pid === undefined)
    throw new HostStartError('NotFound', 'the host control plane was removed while it started')
  const endWith = (end: Launcher['destroy']) => async () => {
    await untilGone(host, () => end(spec.name, uid))
    await launcher.close()
  }
  return {
    kubeconfig: renderAdminKubeconfig(spec.name, credentials),
    url: credentials.url,
    caCert: credentials.pki.caCert,
    pid: state.pid,
    adopted,
    damaged: state.damaged ?? [],
    lostWrites: state.lostWrites,
    stop: endWith(state.storage === 'memory' ? launcher.destroy : launcher.stop),
    destroy: endWith(launcher.destroy),
    close: launcher.close,
  }
}
