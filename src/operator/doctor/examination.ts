/** Runs individual checks of `kobe doctor`. A check that throws or hangs is reported as a finding and does not delay the others. */
import { CLUSTER_ROLES } from '../../api/builtin/rbac.ts'
import { errorMessage } from '../../base/error-message.ts'
import { type Check, type Finding, unchecked, type Verdict } from '../../core/doctor/finding.ts'
import {
  boundRoles,
  judgeMissingRoles,
  judgeRights,
  type Need,
  type Right,
  rightsOf,
} from '../../core/doctor/rights.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { isKubeError } from '../../kube/errors.ts'

/** The time limit for one check. It is below the 60 s after which ingress controllers give up on a response. */
const DEADLINE_MS = 40_000
const REVIEWS_AT_ONCE = 8

export async function attempt(
  clock: Clock,
  about: { readonly check: Check; readonly subject: string },
  examine: (signal: AbortSignal) => Verdict[] | Promise<Verdict[]>,
): Promise<Finding[]> {
  const over = new AbortController()
  const late = clock
    .after(DEADLINE_MS, over.signal)
    .then(() => [unchecked(`no answer within ${DEADLINE_MS / 1000} s`, 'run the command again')])
  const run = async () => await examine(over.signal)
  const verdicts = await Promise.race([run().catch((error: unknown) => [notChecked(error)]), late])
  over.abort()
  return verdicts.map((verdict) => ({ ...about, ...verdict }))
}

export function notChecked(error: unknown): Verdict {
  const fix = isKubeError(error, 'Forbidden') ? 'grant that right' : 'remove that cause'
  return unchecked(errorMessage(error), `${fix}, and run the command again`)
}

/** The user whose permissions are reviewed. If no account is given, the client's own permissions are reviewed. */
interface Account {
  readonly user: string
  readonly groups: readonly string[]
}

interface DeniedRight extends Right {
  /** The authorizer's reason. RBAC gives none, so it tells of a rule that no role can lift. */
  readonly reason: string | undefined
}

interface ReviewOptions {
  readonly account?: Account | undefined
  readonly signal: AbortSignal
}

export async function reviewRights(client: KubeClient, need: Need, options: ReviewOptions): Promise<Verdict[]> {
  const denied = await deniedRights(client, rightsOf(need), options)
  const missing = denied.length === 0 ? await missingRoles(client, need) : []
  return missing.length > 0 ? [judgeMissingRoles(need, missing)] : judgeRights(need, denied)
}

async function missingRoles(client: KubeClient, need: Need): Promise<string[]> {
  const missing: string[] = []
  for (const name of boundRoles(need))
    await client.get(CLUSTER_ROLES, { name }).catch((error: unknown) => {
      if (isKubeError(error, 'NotFound')) missing.push(name)
      // Forbidden is ignored. If the operator may not read ClusterRoles, the role is assumed to exist.
      else if (!isKubeError(error, 'Forbidden')) throw error
    })
  return missing
}

/**
 * Returns the permissions that the account lacks. Each gets its own access review, because a SelfSubjectRulesReview
 * leaves out what a webhook authorizer grants.
 */
export async function deniedRights(
  client: KubeClient,
  rights: readonly Right[],
  { account, signal }: ReviewOptions,
): Promise<DeniedRight[]> {
  const path = `/apis/authorization.k8s.io/v1/${account ? '' : 'self'}subjectaccessreviews`
  const kind = { apiVersion: 'authorization.k8s.io/v1', kind: `${account ? '' : 'Self'}SubjectAccessReview` }
  const waiting = rights.values()
  const statuses = new Map<Right, { readonly allowed?: boolean; readonly reason?: string } | undefined>()
  const ask = async (): Promise<void> => {
    for (const right of waiting) {
      const review = await client.raw('POST', path, { ...kind, spec: { ...account, ...right.access } }, { signal })
      statuses.set(right, (review as { status?: object }).status)
    }
  }
  await Promise.all(Array.from({ length: REVIEWS_AT_ONCE }, ask))
  return rights.flatMap((right) => {
    const { allowed, reason } = statuses.get(right) ?? {}
    return allowed ? [] : { ...right, reason }
  })
}
