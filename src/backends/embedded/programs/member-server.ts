/**
 * Runs one member inside its process: it reads the member's folder, starts the control plane and writes `ready.json`.
 * Every member loads this file, so it may import only what a running member needs.
 */

import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import {
  type Findings,
  MAX_FINDINGS,
  NO_EFFECT,
  NO_FINDINGS,
  type SimulationReport,
  UNENFORCED_POLICY,
} from '../../../api/simulation-report.ts'
import { codeOf } from '../../../base/error-code.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type {
  ControlPlane,
  ControlPlaneOptions,
  DamagedObject,
} from '../../../embedded-kubernetes/control-plane/index.ts'
import { renderKubeconfig, startControlPlane } from '../../../embedded-kubernetes/control-plane/index.ts'
import { initialObjects } from '../../../embedded-kubernetes/simulation/initial-objects.ts'
import type { ClusterReview } from '../../../embedded-kubernetes/simulation/review/review.ts'
import { leadsToPod, type ServiceAddress } from '../../../embedded-kubernetes/simulation/review/services.ts'
import { writeWholeSync } from '../../../net/write-file.ts'
import { versionNotice } from '../git-version.ts'
import type { ProcessIdentity } from '../processes/process-identity.ts'
import {
  type MemberRecord,
  memberFile,
  parseMemberRecord,
  pkiFile,
  type ReadyRecord,
  STORAGE_LIMIT_BYTES,
} from '../records/member-record.ts'
import { memberNodes } from './member-nodes.ts'
import { describeStartFailure } from './start-failure.ts'
import { type ObjectsState, type RunningWorkloads, runWorkloadsOnDemand } from './workloads-on-demand.ts'

export interface MemberServer {
  readonly port: number
  /** Returns false once the member's folder is gone, or its record is corrupt or names another launch. The server must then stop. */
  isCurrent(): boolean
  close(): Promise<void>
}

interface MemberServerOptions {
  readonly folder: string
  readonly launchId: string
  readonly process: ProcessIdentity
  readonly onError: (error: unknown, context: string) => void
}

/** The error for a start whose launch is not the one in the member's record. */
export class SupersededError extends Error {
  override readonly name = 'SupersededError'
  readonly code = 'Superseded'
}

/**
 * Starts a member's control plane. If that fails, it writes the reason to `failure.json` and throws.
 * @throws SupersededError if the member's record is gone or names another launch. No file is written then.
 */
export async function startMemberServer(options: MemberServerOptions): Promise<MemberServer> {
  const { folder, launchId } = options
  const record = readCurrentRecord(folder, launchId)
  if (record === undefined) throw new SupersededError(`${folder} does not ask for launch ${launchId}`)
  try {
    const { controlPlane, close } = await startWithWorkloads(record, options)
    const damaged = controlPlane.damaged.map(describeDamaged)
    for (const object of damaged) options.onError(object, 'damaged in the storage and set aside')
    const ready: ReadyRecord = omitUndefined({
      launch: launchId,
      process: options.process,
      port: controlPlane.port,
      damaged: damaged.length === 0 ? undefined : damaged,
      lostWrites: controlPlane.lostWrites,
    })
    writeReport(join(folder, memberFile.ready), ready)
    return { port: controlPlane.port, isCurrent: () => readCurrentRecord(folder, launchId) !== undefined, close }
  } catch (error) {
    writeFailure(options, record, error)
    throw error
  }
}

function describeDamaged({ resource, key, reason, keptIn }: DamagedObject): string {
  return `${resource} ${key} (${reason}; what can be read of it is in ${keptIn})`
}

/** The host API server of `kobe up` is launched like a member, but without `simulatedNodes`. */
const isHost = (record: MemberRecord): boolean => record.simulatedNodes === undefined

async function startWithWorkloads(record: MemberRecord, options: MemberServerOptions) {
  let isClosed = false
  let workloads: RunningWorkloads | undefined
  const onReplace = async (replace: () => Promise<void>) => {
    await workloads?.stop()
    await replace()
    if (!isClosed) workloads = startWorkloads(options, record, controlPlane, 'atRest')
  }
  const policies = unenforcedPolicies()
  const simulationReport = async (isFinal: boolean): Promise<SimulationReport> => ({
    ...policies.addTo((await workloads?.findings(isFinal)) ?? NO_FINDINGS),
    strict: record.simulation?.strict === true,
    failOnReferences: record.simulation?.failOnReferences,
    notice: record.version && versionNotice(record.version),
  })
  // The objects of the host API server must never be replaced.
  const controlPlane = await startControlPlane({
    ...controlPlaneOptions(record, options, () => workloads?.review),
    ...(!isHost(record) && { onReplace, simulationReport, onNetworkPolicy: policies.onWrite }),
  })
  const isNew = record.awaitsAddons && !record.everReady
  workloads = startWorkloads(options, record, controlPlane, isNew ? 'beingFilled' : 'inUse')
  const close = async () => {
    isClosed = true
    await workloads?.stop()
    await controlPlane.close()
    rmSync(join(options.folder, memberFile.ready), { force: true })
  }
  return { controlPlane, close }
}

/** Remembers the NetworkPolicies that were written, because a job may delete them before it ends. No simulated pod enforces one. */
function unenforcedPolicies() {
  const subjects = new Set<string>()
  const onWrite: NonNullable<ControlPlaneOptions['onNetworkPolicy']> = ({ namespace, name, dryRun }) => {
    if (!dryRun && subjects.size < MAX_FINDINGS) subjects.add(`NetworkPolicy ${namespace}/${name}`)
    return UNENFORCED_POLICY.warning
  }
  const addTo = (findings: Findings): Findings => {
    const own = [...subjects].map((subject) => ({ subject, reason: NO_EFFECT, message: UNENFORCED_POLICY.finding }))
    return { ...findings, passed: [...findings.passed, ...own] }
  }
  return { onWrite, addTo }
}

function startWorkloads(
  { folder, onError }: MemberServerOptions,
  { simulatedNodes, simulation, version }: MemberRecord,
  controlPlane: ControlPlane,
  objects: ObjectsState,
) {
  if (simulatedNodes === undefined) return undefined
  const pki = pkiReader(folder)
  const kubeconfig = () =>
    renderKubeconfig({
      name: 'self',
      server: controlPlane.url,
      caCert: pki('caCert'),
      clientCert: pki('adminCert'),
      clientKey: pki('adminKey'),
    })
  const authority = () => ({ caCert: pki('caCert'), caKey: pki('caKey') })
  const { hasInitialObjects } = controlPlane
  const options = { kubeconfig, authority, simulatedNodes, simulation, hasInitialObjects, version, onError }
  return runWorkloadsOnDemand(controlPlane, options, objects)
}

const pkiReader = (folder: string) => (name: keyof typeof pkiFile) =>
  readFileSync(join(folder, memberFile.pki, pkiFile[name]), 'utf8')

function controlPlaneOptions(
  record: MemberRecord,
  options: MemberServerOptions,
  review: () => ClusterReview | undefined,
): ControlPlaneOptions {
  const pki = pkiReader(options.folder)
  const path = join(options.folder, memberFile.data)
  // A member that has been ready must find its database file. It may be in use, and starting with an empty store would
  // silently lose its data.
  const sqlite = { type: 'sqlite', path, mustExist: record.everReady, durable: true } as const
  const loadsCopy = record.copyOf !== undefined && !record.everReady
  const nodes = memberNodes(record.simulatedNodes ?? 0, record.version, record.simulation)
  return omitUndefined({
    host: record.host,
    port: record.port,
    version: record.version,
    storage: record.storage === 'sqlite' ? sqlite : { type: 'memory' },
    storageLimitBytes: STORAGE_LIMIT_BYTES[record.isolation],
    tls: { cert: pki('servingCert'), key: pki('servingKey') },
    clientCa: pki('caCert'),
    tokens: record.tokens,
    initialObjects: nodes.length === 0 ? undefined : () => initialObjects(nodes, Date.now()),
    copy: loadsCopy ? readFileSync(join(options.folder, memberFile.copy)) : undefined,
    admissionPlugins: {
      OwnerReferencesPermissionEnforcement: record.strictOwners === true,
      ...(record.simulation?.strict && { ServiceAccount: true }),
    },
    webhooks: {
      // The allowed addresses are read from the record on each call. A member outlives its operator, and must not keep
      // an address that the next operator does not allow.
      get allow() {
        return readCurrentRecord(options.folder, options.launchId)?.webhookAllow ?? []
      },
      advice: 'whoever runs Kobe can add its address to KOBE_WEBHOOK_ALLOW',
      unserved: record.strictWebhooks ? 'fail' : 'skip',
      maySkip(service: ServiceAddress) {
        const objects = record.simulation?.strict && !record.simulation.unservedWebhooks ? review()?.objects : undefined
        return objects === undefined || leadsToPod(objects, service)
      },
      onSkip: (webhook: string) => review()?.skipped(webhook),
    },
    onError: options.onError,
  })
}

function readCurrentRecord(folder: string, launchId: string): MemberRecord | undefined {
  const path = join(folder, memberFile.record)
  try {
    const record = parseMemberRecord(readFileSync(path, 'utf8'), path)
    return record.launch?.id === launchId ? record : undefined
  } catch (error) {
    // A corrupt record stops the server too, because no launcher can find its process any more.
    if (['ENOENT', 'ENOTDIR', 'CorruptRecord'].includes(codeOf(error))) return undefined
    throw error
  }
}

function writeFailure({ folder, launchId }: MemberServerOptions, record: MemberRecord, error: unknown): void {
  const failure = { launch: launchId, ...describeStartFailure(error, record, folder) }
  writeReport(join(folder, memberFile.failure), failure)
}

/** Writes a JSON file atomically. The file is not synced, because a power cut also ends the process that it describes. */
function writeReport(path: string, value: object): void {
  writeWholeSync(path, JSON.stringify(value), { isTransient: true })
}
