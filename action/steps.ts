import { spawn } from 'node:child_process'
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parseDuration } from '../src/api/duration.ts'
import { omitUndefined } from '../src/base/omit-undefined.ts'
import { reportFailure, reportKeeping } from '../src/cli/commands/with-lease/failure-report.ts'
import { isStrictCluster, reportSimulation, STRICT_FAILURES } from '../src/cli/commands/with-lease/simulation-report.ts'
import { leaseVariables } from '../src/cli/leases/dotenv.ts'
import { createApi, type KobeApi } from '../src/client/api.ts'
import { credentialWarning } from '../src/client/credential-expiry.ts'
import { keepLease, releaseAfterForks } from '../src/client/end-lease.ts'
import { KobeError } from '../src/client/errors.ts'
import { accessOf, DEFAULT_IDLE_TIMEOUT, keepAlive } from '../src/client/keep-alive.ts'
import { isProcessGone } from '../src/client/process-gone.ts'
import { requestLease } from '../src/client/request-lease.ts'
import { countDown } from '../src/client/retry.ts'
import { contentOf, writePrivate } from '../src/client/save-file.ts'
import type { ApiTarget } from '../src/client/transport.ts'
import { parseCertificates, readUserFile } from '../src/client/user-file.ts'
import { templateWarning, type UsableLease } from '../src/client/wait-for-lease.ts'
import { type Environment, processEnv, readEnvironment } from '../src/config.ts'
import { awaitCluster, logProgress } from './await-cluster.ts'
import { imagesOf, loadLocalImages, poolFlagsOf, startLocalKobe, stopLocalKobe, wantsContainers } from './local-kobe.ts'
import { explain, isOn, type Runner } from './runner.ts'

/** What the later runs need. It is written as soon as the lease has an ID, so that a step that is killed leaves no lease behind. */
interface Held {
  readonly target: ApiTarget
  /** A post step may be given the inputs of another use, so these two are saved. */
  readonly audience: string | undefined
  readonly keepFor: string | undefined
  readonly jobPid: number | undefined
  readonly id: string
  readonly idleTimeoutMs: number
  /** Absent while the request waits. */
  readonly bound?: UsableLease
  readonly isStrict?: boolean
  readonly failOnNoEffect?: boolean
}

/** The `source` of a Kobe that was started for the job. */
const LOCAL = 'this job'
const REPORTED = 'reported'
/** A job that was cancelled or timed out is killed soon. */
const CANCELLED_REPORT_MS = 5_000
const HELD = 'lease.json'
/** What `keep` has noticed, one line each; and why the lease ended, if it did. */
const TROUBLE = 'trouble.txt'
const LOSS = 'loss.txt'

const read = (folder: string, name: string): string => contentOf(join(folder, name))?.toString() ?? ''
const heldIn = (folder: string): Held | undefined => JSON.parse(read(folder, HELD) || 'null') ?? undefined

function connect(runner: Runner, { target, audience }: Pick<Held, 'target' | 'audience'>): KobeApi {
  return createApi(target.token === undefined ? { ...target, credentials: runner.credentials(audience) } : target, {
    onRetry(error, _pauseMs, isBrief) {
      if (!isBrief) runner.report('info', `${error.message}; retrying`)
    },
  })
}

export async function lease(runner: Runner, given: string | undefined, signal: AbortSignal): Promise<void> {
  // Without a saved folder the post step would take itself for this one, so nothing may fail before it is saved.
  const folder = given ?? mkdtempSync(join(runner.temporaryFolder ?? tmpdir(), 'kobe-'))
  runner.saveFolder(folder)
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const idleTimeout = runner.input('idle-timeout') ?? DEFAULT_IDLE_TIMEOUT
  const idleTimeoutMs = durationOf('idle-timeout', idleTimeout)
  const waitTimeout = runner.input('wait-timeout')
  const waitTimeoutMs = waitTimeout === undefined ? undefined : durationOf('wait-timeout', waitTimeout)
  const keepFor = runner.input('keep-on-failure')
  if (keepFor !== undefined) durationOf('keep-on-failure', keepFor)
  const { target, ...local } = await chooseServer(runner, folder, signal)
  const ending = { keepFor, failOnNoEffect: isOn(runner, 'fail-on-no-effect') }
  const settings = { target, audience: runner.input('audience'), ...ending, idleTimeoutMs, jobPid: runner.jobPid }
  const api = connect(runner, settings)
  const leftMs = countDown(waitTimeoutMs)
  const pool = runner.input('pool') ?? (await onlyPool(api, signal))
  const request = { pool, ttl: runner.input('ttl'), metadata: runner.metadata, idleTimeout, signal }
  const save = (held: Held) => writePrivate(join(folder, HELD), JSON.stringify(held))
  const ask = async (waitTimeoutMs: number | undefined) => {
    const { id } = await requestLease(api, { ...request, ...requestSwitches(runner), waitTimeoutMs, awaited: true })
    save({ ...settings, id })
    return id
  }
  const bound = await awaitCluster(runner, api, await ask(waitTimeoutMs), { signal, leftMs, ask })
  const { id } = bound
  runner.mask(accessOf(bound).token)
  const isStrict = (await isStrictCluster(bound, signal)) ?? isMeantToBeStrict(runner, target)
  save({ ...settings, id, bound, isStrict })
  const kubeconfig = join(folder, 'kubeconfig')
  writePrivate(kubeconfig, bound.kubeconfig)
  spawn(process.execPath, [import.meta.filename, 'keep', folder], { detached: true, stdio: 'ignore' }).unref()
  await loadLocalImages(target, id, imagesOf(runner), signal)
  const variables = { ...local.variables, ...leaseVariables(bound, kubeconfig) }
  const served = bound.url === undefined ? {} : { url: bound.url, host: new URL(bound.url).hostname }
  const outputs = { kubeconfig, 'lease-id': id, cluster: bound.cluster_name ?? '', ...served }
  runner.publish(folder, { ...local, variables, outputs })
  runner.report('info', `${id}: cluster ${outputs.cluster} of pool ${pool} is ready`)
  reportWarnings(runner, api, bound)
}

/** Stands in for a cluster that did not say if it is strict, so that a job cannot pass because no pod was checked. */
const isMeantToBeStrict = (runner: Runner, { source }: ApiTarget): boolean =>
  runner.input('strict') ? isOn(runner, 'strict') : source === LOCAL && !wantsContainers(runner)

function reportWarnings(runner: Runner, api: KobeApi, bound: UsableLease): void {
  const warning = templateWarning(bound)
  if (warning !== undefined) runner.report('warning', warning)
  const expiring = credentialWarning(api.target, bound)
  if (expiring !== undefined) runner.report('warning', explain(expiring))
}

function requestSwitches(runner: Runner) {
  const progress = logProgress(runner)
  const onRetry = ({ reason, message, why }: KobeError): void => {
    if (reason === 'quota_exhausted') progress.show(`waiting - ${message}: ${why}`)
  }
  const waitForQuota = isOn(runner, 'wait-for-quota')
  return { fresh: isOn(runner, 'fresh'), waitForQuota, ...(waitForQuota && { onRetry }) }
}

function durationOf(name: string, text: string): number {
  const ms = parseDuration(text)
  if (ms !== undefined) return ms
  throw new KobeError('config', `${name} ${text} is not a duration`, { fix: 'use a value such as 90s or 10m' })
}

interface Server {
  readonly target: ApiTarget
  /** With these, later steps reach a Kobe that was started for the job. */
  readonly variables?: Readonly<Record<string, string>>
  readonly path?: string
}

async function chooseServer(runner: Runner, folder: string, signal: AbortSignal): Promise<Server> {
  const env = readEnvironment(processEnv())
  const endpoint = runner.input('endpoint') ?? env.endpoint
  const poolFlags = poolFlagsOf(runner, endpoint)
  // The Kobe that an earlier use has started is not the team's server either.
  if (!runner.input('endpoint') && endpoint !== undefined && endpoint === processEnv()['KOBE_ACTION_ENDPOINT']) {
    admitLocal(runner, undefined)
    return { target: omitUndefined({ endpoint, token: env.token, source: LOCAL }) }
  }
  if (endpoint === undefined) {
    admitLocal(runner, env.token)
    const { endpoint, token, bin } = await startLocalKobe(folder, poolFlags, signal)
    runner.mask(token)
    const variables = { KOBE_ENDPOINT: endpoint, KOBE_ACTION_ENDPOINT: endpoint, KOBE_TOKEN: token }
    return { target: { endpoint, token, source: LOCAL }, variables, path: bin }
  }
  return { target: teamServer(runner, endpoint, env) }
}

function teamServer(runner: Runner, endpoint: string, env: Environment): ApiTarget {
  if (!/^https?:\/\//.test(endpoint) || !URL.canParse(endpoint))
    throw new KobeError('config', `${endpoint} is not an http or https URL`, { fix: 'correct the endpoint' })
  // The token of one server, such as one that an earlier step started, is never sent to another.
  const token = runner.input('token') ?? (endpoint === env.endpoint ? env.token : undefined)
  if (token !== undefined) runner.mask(token)
  const ca = runner.input('ca') ?? env.ca
  const pem =
    ca && parseCertificates(ca.includes('-----BEGIN') ? { name: 'ca', text: ca } : readUserFile(ca, { flag: 'ca' }))
  return omitUndefined({ endpoint, token, ca: pem, source: "the job's settings" })
}

/** A misspelt variable is empty, and a job whose pods only seem to run would be green. */
function admitLocal(runner: Runner, tokenVariable: string | undefined): void {
  if (isOn(runner, 'require-endpoint'))
    throw new KobeError('config', 'no endpoint is given, and require-endpoint is set', {
      fix: 'set the endpoint, and check the name of the variable or secret that holds it',
    })
  if (wantsContainers(runner)) return
  const ignored = [
    (runner.input('token') ?? tokenVariable) && 'the token',
    runner.input('ca') && 'the CA',
    runner.hasIdToken && "the job's OIDC token",
  ].filter(Boolean)
  const unused = ignored.length > 0 ? ` Ignored: ${ignored.join(', ')}.` : ''
  runner.report(
    'warning',
    `no endpoint is given, so the cluster comes from a Kobe on this machine. Its pods are simulated: no container runs.${unused} Set require-endpoint to make this an error.`,
  )
}

async function onlyPool(api: KobeApi, signal: AbortSignal): Promise<string> {
  const names = (await api.call('listPools', {}, { signal })).map(({ name }) => name)
  if (names[0] !== undefined && names.length === 1) return names[0]
  throw new KobeError('config', 'no pool is given', {
    why: `you may use: ${names.join(', ') || 'none'}`,
    fix: 'name one',
  })
}

/** It is stopped through a file and not by its process ID, which means nothing in the container of GitLab's `after_script`. */
export async function keep(runner: Runner, folder: string): Promise<void> {
  const held = heldIn(folder)
  if (held?.bound === undefined) return
  // A job that is killed runs no post step, and leaves its folder behind.
  const isWanted = () => existsSync(join(folder, HELD)) && (held.jobPid === undefined || !isProcessGone(held.jobPid))
  const noteIn = (name: string) => (error: KobeError) => {
    if (isWanted()) appendFileSync(join(folder, name), `${new Date().toISOString()} ${explain(error)}\n`)
  }
  const options = { idleTimeoutMs: held.idleTimeoutMs, onTrouble: noteIn(TROUBLE), onEnded: noteIn(LOSS) }
  const alive = keepAlive(connect(runner, held), held.bound, options)
  while (isWanted() && !alive.signal.aborted) await pause(500)
  alive.stop()
}

export async function post(runner: Runner, folder: string): Promise<void> {
  try {
    const held = heldIn(folder)
    if (held !== undefined) await finish(runner, folder, held)
  } finally {
    await stopLocalKobe(folder).finally(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
  }
}

async function finish(runner: Runner, folder: string, held: Held): Promise<void> {
  const api = connect(runner, held)
  for (const line of read(folder, TROUBLE).split('\n').filter(Boolean)) runner.report('warning', line)
  const loss = read(folder, LOSS).trim() || (await findLoss(runner, api, held))
  const say = (level: 'error' | 'warning' | 'info') => (line: string) => runner.report(level, line)
  const levels = { fail: say('error'), warn: say('warning'), inform: say('info') }
  const { bound, isStrict, failOnNoEffect } = held
  const told = new Set<string>()
  const failure =
    loss === undefined &&
    bound !== undefined &&
    (await reportSimulation(bound, levels, { isStrict, failOnNoEffect, told }))
  const status = failure && runner.input('job-status') !== 'cancelled' ? 'failure' : runner.input('job-status')
  const isKept = loss === undefined && (await afterFailure(runner, api, folder, { ...held, status, told }))
  rmSync(join(folder, HELD))
  if (!isKept) await release(runner, api, held.id)
  if (loss !== undefined) throw new KobeError('ended', 'the cluster was lost while the job ran', { why: loss })
  if (failure) throw new KobeError('stalled', STRICT_FAILURES[failure])
}

async function release(runner: Runner, api: KobeApi, id: string): Promise<void> {
  try {
    await releaseAfterForks(api, id)
    runner.report('info', `${id} released`)
  } catch (error) {
    if (!(error instanceof KobeError)) throw error
    runner.report('warning', `${id} could not be released, and ends at its idle timeout: ${explain(error)}`)
  }
}

export async function report(
  runner: Runner,
  folder: string,
  dir: string | undefined,
  told?: Set<string>,
): Promise<void> {
  const bound = heldIn(folder)?.bound
  if (bound === undefined) return
  const stop = runner.input('job-status') === 'cancelled' ? AbortSignal.timeout(CANCELLED_REPORT_MS) : undefined
  await reportFailure(bound, dir, (line) => runner.report('info', line), { stop, told })
  writePrivate(join(folder, REPORTED), '')
}

/** Returns whether the cluster is kept. */
async function afterFailure(
  runner: Runner,
  api: KobeApi,
  folder: string,
  job: Held & { status: string | undefined; told: Set<string> },
): Promise<boolean> {
  const { id, bound, keepFor, target, status } = job
  if ((status !== 'failure' && status !== 'cancelled') || bound === undefined) return false
  if (!existsSync(join(folder, REPORTED))) await report(runner, folder, runner.reportDir, job.told)
  if (keepFor === undefined || status === 'cancelled') return false
  const say = (line: string) => runner.report('warning', line)
  if (target.source !== LOCAL) return await reportKeeping(id, keepLease(api, id, keepFor), say)
  say(`${id} is not kept, because its Kobe ends with the job`)
  return false
}

async function findLoss(runner: Runner, api: KobeApi, { bound, idleTimeoutMs }: Held): Promise<string | undefined> {
  if (bound === undefined) return undefined
  // `keep` may not have read the lease since the job's last step.
  const onTrouble = (error: KobeError) => {
    if (error.reason === 'ReplicaStopped') runner.report('warning', explain(error))
  }
  const alive = keepAlive(api, bound, { idleTimeoutMs, extend: false, onTrouble })
  try {
    await alive.check()
    return undefined
  } catch (error) {
    if (!(error instanceof KobeError)) throw error
    return explain(error)
  } finally {
    alive.stop()
  }
}
