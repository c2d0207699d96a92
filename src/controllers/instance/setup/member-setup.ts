/**
 * Sets up a running member before it becomes Ready: addons, bootstrap files, readiness gates and bootstrap jobs. Each
 * `check` makes what progress it can and reports what remains; it is called until everything passes. Progress is kept
 * in memory by UID. Repeating the setup after a restart is harmless, because objects are applied rather than created
 * and gates are evaluated again.
 */

import type { Workloads } from '../../../api/v1alpha1/cluster-instance.ts'
import { BackendError } from '../../../backends/backend.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { GateEvidence } from '../../../core/instance/observed.ts'
import { KubeconfigError } from '../../../kube/client/connection.ts'
import type { Clock } from '../../../kube/clock.ts'
import { KubeError } from '../../../kube/errors.ts'
import type { Log } from '../../../kube/log.ts'
import { applyAddons } from './addons.ts'
import { applyLeadingFiles, runBootstraps, unsupportedJob } from './bootstraps/bootstraps.ts'
import type { RunBootstrapJob } from './bootstraps/run-job.ts'
import type { ChartInstaller } from './charts/installer.ts'
import { createPublicFetch, type PublicFetch } from './fetch/fetch-public.ts'
import { checkGates, impossibleGate } from './gates/check-gates.ts'
import { createGuestSession, type GuestSession } from './guest.ts'
import { createManifestParser } from './manifest/parse-manifest.ts'
import type { SetupContext } from './setup-context.ts'
import type { SetupRequest } from './setup-request.ts'
import type { UnfinishedStep } from './step-result.ts'
import { createStartWatch, type StartWatch } from './workloads.ts'

export type { SetupRequest } from './setup-request.ts'

export interface MemberSetup {
  /**
   * Makes as much progress as possible now. Each request to a member has a 5 s deadline, and no new object is started
   * after 5 s. Concurrent calls for one UID share one check. A problem with a member, a URL or a manifest is reported
   * in the result.
   */
  check(request: SetupRequest): Promise<GateEvidence>
  /**
   * Returns the member's workloads that have not started, or undefined while it is too early to tell. An error from the
   * member is returned, not thrown.
   */
  workloads(uid: string, kubeconfig: () => Promise<string>): Promise<Workloads | undefined>
  /** Closes the connections to a member and forgets what was done in it. */
  forget(uid: string): void
  /** Forgets every member. */
  close(): void
}

export interface MemberSetupDeps {
  readonly clock: Clock
  readonly log: Log
  /** Runs the jobs of bootstraps. If absent, a bootstrap with a job fails as unsupported. */
  readonly runJob?: RunBootstrapJob
  /** Installs Helm charts. If absent, an addon with a chart fails. */
  readonly charts?: ChartInstaller | undefined
  /** Fetches the URLs of addons and gates. The default allows only HTTPS to public addresses. */
  readonly fetch?: PublicFetch
}

/**
 * The time in milliseconds after which a check starts to apply no further object. It keeps a long manifest from making
 * the reconcile appear to hang.
 */
const CHECK_BUDGET_MS = 5_000

type Outcome =
  { readonly state: 'done'; readonly secrets: readonly string[] } | (UnfinishedStep & { readonly bootstrap?: string })

interface Member {
  readonly session: GuestSession
  readonly watch: StartWatch
  running?: Promise<Outcome> | undefined
}

export function createMemberSetup(deps: MemberSetupDeps): MemberSetup {
  const members = new Map<string, Member>()
  const fetch = deps.fetch ?? createPublicFetch({ clock: deps.clock })
  const parse = createManifestParser()
  const contextOf = (request: SetupRequest, { guest }: GuestSession): SetupContext => ({
    request,
    guest,
    fetch,
    parse,
    clock: deps.clock,
    log: deps.log,
    charts: deps.charts,
    runJob: deps.runJob,
    warn: (message) => {
      const key = `warning/${message}`
      if (!guest.done.has(key)) request.onWarning?.(message)
      guest.done.add(key)
    },
    deadline: deps.clock.monotonic() + CHECK_BUDGET_MS,
  })
  const memberOf = (uid: string): Member =>
    members.getOrInsertComputed(uid, () => ({
      session: createGuestSession(),
      watch: createStartWatch(deps.clock),
    }))
  const start = (member: Member, request: SetupRequest): Promise<Outcome> => {
    const running = runSetup(member.session, request, contextOf).finally(() => {
      member.running = undefined
    })
    member.running = running
    return running
  }
  const forget = (uid: string): void => {
    members.get(uid)?.session.close()
    members.delete(uid)
  }
  return {
    async check(request) {
      const impossible = whyImpossible(request, deps.runJob !== undefined)
      if (impossible !== undefined) return evidenceOf({ state: 'failed', message: impossible }, deps.clock)
      const member = memberOf(request.uid)
      return evidenceOf(await (member.running ?? start(member, request)), deps.clock)
    },
    async workloads(uid, kubeconfig) {
      const { session, watch } = memberOf(uid)
      try {
        session.connect(await kubeconfig())
        return await watch(session.guest.client)
      } catch (error) {
        if (error instanceof KubeError || error instanceof KubeconfigError || error instanceof BackendError)
          return { notStarted: [], error: error.message }
        throw error
      }
    },
    forget,
    close() {
      for (const uid of [...members.keys()]) forget(uid)
      deps.charts?.close()
    },
  }
}

function whyImpossible(request: SetupRequest, hasJobRunner: boolean): string | undefined {
  const { gates, runsBootstrapJobs } = request.capabilities
  return (
    impossibleGate(request.readinessGates, gates) ??
    unsupportedJob(request.bootstraps, { backend: runsBootstrapJobs, operator: hasJobRunner })
  )
}

async function runSetup(
  session: GuestSession,
  request: SetupRequest,
  contextOf: (request: SetupRequest, session: GuestSession) => SetupContext,
): Promise<Outcome> {
  try {
    session.connect(request.kubeconfig)
  } catch (error) {
    if (error instanceof KubeconfigError) return { state: 'waiting', message: error.message }
    throw error
  }
  const context = contextOf(request, session)
  for (const stage of [applyAddons, applyLeadingFiles, checkGates, runBootstraps]) {
    const result = await stage(context)
    if (result.state !== 'done') return result
  }
  return { state: 'done', secrets: [...session.guest.secrets] }
}

function evidenceOf(outcome: Outcome, clock: Clock): GateEvidence {
  const at = clock.now()
  if (outcome.state === 'done')
    return omitUndefined({ passed: true, secrets: outcome.secrets.length > 0 ? outcome.secrets : undefined, at })
  const { state, message, bootstrap } = outcome
  return omitUndefined({
    passed: false,
    message,
    activeBootstrap: bootstrap,
    failed: state === 'failed' ? true : undefined,
    at,
  })
}
