/**
 * Implements `kobe up`, which runs the host API server, the operator and a first pool on one machine until Ctrl-C. The
 * host and the members are separate processes, which the next start adopts after a crash.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { examineEngine } from '../../../backends/embedded/container-engine/examine-engine.ts'
import {
  describeRunningContainers,
  removeContainersOf,
} from '../../../backends/embedded/containers/state-containers.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { writePrivate } from '../../../client/save-file.ts'
import { processEnv, readChartSettings } from '../../../config.ts'
import { createLoginLinks } from '../../../http/page/login-links.ts'
import { createKubeClient } from '../../../kube/client/kube-client.ts'
import { systemClock } from '../../../kube/clock.ts'
import { createDiskMetric } from '../../../operator/disk-metric.ts'
import { startOperator } from '../../../operator/operator.ts'
import { openBackends } from '../../../operator/start/backends.ts'
import { createOperatorLog } from '../../../operator/start/operator-log.ts'
import { readServing } from '../../../operator/start/serving-config.ts'
import { gitWarning, openStateDir, removeStateDir } from '../../../operator/start/state-dir.ts'
import { CA_FILE } from '../../../operator/tls/authority/authority.ts'
import { openFileTls } from '../../../operator/tls/listener-tls.ts'
import { createTlsContext } from '../../../operator/tls/tls-refresh.ts'
import { KOBE_VERSION } from '../../../version.ts'
import type { CommandContext } from '../../define-command.ts'
import { listenError } from '../../host/listen-error.ts'
import { requireEmbeddedHost, requireSameGivenHost } from '../../host/same-host.ts'
import { prepareContainers } from '../../local-kobe/containers.ts'
import {
  damageNotes,
  ensureSettings,
  requireIntactAuthority,
  settleDamagedMembers,
} from '../../local-kobe/damaged-state.ts'
import {
  diskAttention,
  diskFullError,
  freeBytes,
  requireSpaceToStart,
  watchDiskSpace,
} from '../../local-kobe/disk-space.ts'
import { keepLeasesAfterLoss, settleExpiredLeases } from '../../local-kobe/held-leases.ts'
import {
  hasNewLoss,
  lostWritesAttention,
  retireUnleasedMembers,
  watchForLostWrites,
} from '../../local-kobe/lost-writes.ts'
import { settleOperations } from '../../local-kobe/node-work.ts'
import { readPoolFile } from '../../local-kobe/pool-file.ts'
import { acquireRunLock } from '../../local-kobe/run-lock.ts'
import { ensureNamespace } from '../../local-kobe/seed.ts'
import { readSettings, type UpSettings } from '../../local-kobe/settings.ts'
import { printingSetupWarnings } from '../../local-kobe/setup-warnings.ts'
import { servingFlags, type UpContext, type UpOptions } from '../../local-kobe/up-options.ts'
import { type OnStop, withStops } from '../../local-kobe/with-stops.ts'
import { givenHostError, startHostFor, storageOf, webhookAllowFor } from './host.ts'
import { choosePorts } from './ports.ts'
import { seedAndServe } from './serve.ts'
import { startSimulation } from './simulate.ts'

export async function runUp(options: UpOptions, given: CommandContext): Promise<void> {
  const notes: string[] = []
  const note = (text: string | readonly string[]): void => {
    notes.push(...[text].flat())
    given.output.note(text)
  }
  const context = { ...given, output: { ...given.output, note } }
  const containers = options.containers && (await prepareContainers(context, options))
  const dir = openStateDir(options.stateDir)
  requireSpaceToStart(dir.path)
  const notIgnored = gitWarning(dir)
  if (notIgnored !== undefined) context.output.note(`kobe: ${notIgnored}`)
  // Wraps a step so that its error is reported as a full disk if the disk is full. The space is checked right when the
  // step fails, because stopping the host afterwards frees its write-ahead log.
  const blamingDisk = (step: () => unknown) => async () => {
    try {
      await step()
    } catch (error) {
      throw diskFullError(dir.path) ?? givenHostError(error, options) ?? error
    }
  }
  await withStops((onStop) =>
    blamingDisk(() =>
      startParts({ options, context, dir, notes, containers }, (...stops) => onStop(...stops.map(blamingDisk))),
    )(),
  )
  context.output.hint((await describeRunningContainers(dir.path)) ?? 'Everything is stopped.')
}

/** Starts the components in order and serves until Ctrl-C. Cleanups that are registered later with `onStop` run first. */
async function startParts(
  given: Pick<UpContext, 'options' | 'context' | 'dir' | 'notes' | 'containers'>,
  onStop: OnStop,
): Promise<void> {
  const { options, context, dir } = given
  const { output } = context
  const { namespace } = options
  const clock = systemClock
  const startedAt = clock.monotonic()
  const lock = await acquireRunLock(dir.lockFile)
  const diskFull = new AbortController()
  const stopWatching = watchDiskSpace(dir.path, (message, full) => {
    output.note(message)
    if (full) diskFull.abort(diskFullError(dir.path, Number.POSITIVE_INFINITY))
  })
  onStop(
    () => output.progressDone(),
    stopWatching,
    () => lock.release(),
  )

  const settings = readSettings(dir.settingsFile)
  requireEmbeddedHost(given, settings)
  ensureSettings(dir)
  requireIntactAuthority(dir, settings, options.tlsCert)
  noteDroppedFlags(given, settings)
  noteRestore(given, settings)

  const { log: fileLog, flush } = createOperatorLog(options.logLevel, dir.operatorLog)
  const log = printingSetupWarnings(fileLog, output)
  const tlsContext = createTlsContext(clock, (message) => {
    log.warn({}, message)
    output.note(message)
  })
  if (settings.seeded && options.tlsCert === undefined && !hasCertificates(dir.tls)) tlsContext.warn(newCaNote(dir.tls))
  const tls = await openFileTls(options, dir.tls, tlsContext)

  const storage = storageOf(options, settings, dir)
  const placement = { ...options, storage }
  const poolFile = options.poolFile === undefined ? undefined : await readPoolFile(options.poolFile, placement)
  output.progress('starting the host API')
  const host = await startHostFor(given, settings, storage)
  onStop(async () => {
    output.progress('stopping')
    await host.stop()
    if (options.memory) await removeContainersOf(dir.path).then(() => removeStateDir(dir))
    flush()
  })
  for (const note of damageNotes(host, dir.hostKubeconfig)) output.note(note)

  const client = createKubeClient({ ...host, env: processEnv(), userAgent: `kobe/${KOBE_VERSION}` })
  onStop(() => client.close())
  const backends = await openBackends({
    client,
    namespace,
    stateDir: dir.path,
    log,
    simulateWorkloads: true,
    containers: given.containers,
    webhookAllow: webhookAllowFor(options),
    syncImage: options.syncImage,
  })
  onStop(backends.close)
  await requireSameGivenHost(given, backends)
  const replaced = await settleDamagedMembers(client, dir, namespace)
  if (replaced.length > 0) output.note(replaced)
  const lostWrites = watchForLostWrites(dir, onStop)
  // The members are left running if the start was refused above, or if the host has lost writes, because members that
  // run in memory would lose their data.
  onStop(() => lostWrites.aborted || backends.stopLocalMembers())
  writePrivate(dir.hostKubeconfig, host.kubeconfig)
  await ensureNamespace(client, namespace)
  // The leases are handled before `retireUnleasedMembers`, because that call marks a loss of the host's latest writes
  // as handled, and `hasNewLoss` is false after it.
  const expired = await (hasNewLoss(dir) ? keepLeasesAfterLoss : settleExpiredLeases)(client, options, clock.now())
  if (expired !== undefined) output.note(expired)
  const retired = await retireUnleasedMembers(client, dir, namespace)
  if (retired.length > 0) output.note(retired)
  const unfinished = await settleOperations(client, options)
  if (unfinished.length > 0) output.note(unfinished)

  const ports = await choosePorts(given, settings, client)
  const loginLinks = createLoginLinks(clock)
  const operator = await startOperator(
    omitUndefined({
      client,
      backends: backends.all,
      ownChecks: given.containers && examineEngine,
      ownAttention: () => [...diskAttention(dir.path), ...lostWritesAttention(dir)],
      namespace,
      // This identity for leader election is the same on every start, so that a restarted Kobe becomes leader
      // immediately. The lock on the state directory ensures that only one process uses it.
      identity: `kobe-up-${host.url}`,
      listen: { host: options.listen, ...ports, keepsPort: true },
      tls: tls.initial,
      installCrds: true,
      signal: context.signal,
      cacheTimeoutMs: 60_000,
      charts: readChartSettings(processEnv(), true),
      ...readServing(processEnv(), dir.path),
      migrate: backends.migrate,
      onLeading: backends.destroyOrphans,
      clock,
      log,
      publicUrl: options.publicUrl,
      metricsAuth: options.metricsAuth,
      stopsMembers: true,
      loginLinks,
      syncImage: options.syncImage,
    }),
  ).catch((error: unknown) => {
    throw listenError(error, ports)
  })
  onStop(() => operator.stop())
  createDiskMetric(operator.registry, () => freeBytes(dir.path))

  const simulation = await startSimulation(options, client, log)
  onStop(() => simulation?.stop())
  await seedAndServe(
    { ...given, lock, tls, tlsContext, log, startedAt, diskFull: diskFull.signal, lostWrites },
    { host, settings, storage, client, operator, backends, loginLinks, poolFile },
  )
}

function noteDroppedFlags(
  { options, context }: Pick<UpContext, 'options' | 'context'>,
  { flags = [], auditLog }: UpSettings,
): void {
  const nameOf = (flag: string) => flag.split('=')[0]
  const given = servingFlags(options).map(nameOf)
  const dropped = flags.filter((flag) => !given.includes(nameOf(flag)))
  if (auditLog !== undefined && !processEnv()['KOBE_AUDIT_LOG']) dropped.push(`KOBE_AUDIT_LOG=${auditLog}`)
  if (dropped.length > 0)
    context.output.note(
      `warning: the last start had ${dropped.join(' ')}, and this one does not. To keep that, stop Kobe and pass it again.`,
    )
}

function noteRestore({ context }: Pick<UpContext, 'context'>, { backedUpAt }: UpSettings): void {
  if (backedUpAt === undefined) return
  context.output.note(
    `warning: this state is from a backup of ${backedUpAt}. Tokens, keys, policies and leases that were revoked since then work again. ` +
      'Revoke them again; the audit log lists the leases that were released or got a new token.',
  )
}

/** Returns true if the folder has a CA or a serving certificate. State from Kobe's first release has only the serving certificate. */
function hasCertificates(dir: string): boolean {
  const has = (name: string): boolean => existsSync(join(dir, name))
  return has(CA_FILE) || (has('serving.crt') && !has('ca.key'))
}

const newCaNote = (dir: string): string =>
  `Kobe has run here before, but ${dir} has no CA, so it creates a new one. Existing kubeconfigs and clients do not trust it. ` +
  `Stop Kobe and restore that folder from a backup, or fetch the kubeconfigs again and give clients the new ${CA_FILE}.`
