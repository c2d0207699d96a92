/** Captures diagnostics from leased clusters in the background. Reconciles only start a capture and observe its state. */
import type { DraftObject } from '../../../api/resource.ts'
import type { ClusterInstance } from '../../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import { DAY_MS } from '../../../base/day.ts'
import { BUNDLE_INDEX, ownerKey } from '../../../core/access/owner.ts'
import type { CaptureState } from '../../../core/lease/diagnostics.ts'
import { type Collected, collect, LIMITS } from '../../../diagnostics/collect.ts'
import { redact } from '../../../diagnostics/redact.ts'
import { createGuestClient } from '../../../kube/client/kube-client.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { objectKey } from '../../../kube/object-key.ts'
import type { ControllerDeps } from '../../deps.ts'
import { memberOf } from '../../instance/member-target.ts'

const DEFAULT_RETENTION_DAYS = 7
/** The maximum number of concurrent captures. Each holds its bundle in memory, and one user can end many leases at once. */
const CAPTURES_AT_ONCE = 4

export interface Captures {
  start(lease: ClusterLease, instance: ClusterInstance): void
  seen(lease: ClusterLease): CaptureState
  forget(uid: string): void
  /** Calls the listener with a lease's key when its capture has ended. Returns a function that unsubscribes. */
  onDone(listener: (key: string) => void): () => void
}

export function createCaptures(deps: ControllerDeps): Captures {
  const known = new Map<string, CaptureState>()
  const listeners = new Set<(key: string) => void>()
  const queued: (() => Promise<void>)[] = []
  let running = 0
  const startNext = (): void => {
    const next = running < CAPTURES_AT_ONCE ? queued.shift() : undefined
    if (next === undefined) return
    running += 1
    next().then(onEnd, onEnd)
  }
  const onEnd = (): void => {
    running -= 1
    startNext()
  }
  const finish = (lease: ClusterLease, seen: CaptureState): void => {
    known.set(lease.metadata.uid, seen)
    for (const listener of listeners) listener(objectKey(lease))
  }
  return {
    start(lease, instance) {
      const uid = lease.metadata.uid
      if (known.has(uid)) return
      known.set(uid, { state: 'running' })
      queued.push(() =>
        capture(deps, lease, instance).then(
          (complete) => finish(lease, { state: 'stored', complete }),
          (error: unknown) => {
            deps.log.warn({ lease: lease.metadata.name, err: error }, 'failed to capture diagnostics')
            finish(lease, { state: 'failed', message: 'failed to capture or store diagnostics; see the operator log' })
          },
        ),
      )
      startNext()
    },
    seen: ({ metadata }) => known.get(metadata.uid) ?? unavailable(deps),
    forget: (uid) => {
      known.delete(uid)
    },
    onDone(listener) {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
  }
}

const unavailable = ({ diagnostics }: ControllerDeps): CaptureState =>
  diagnostics === undefined
    ? { state: 'failed', message: 'this operator has no directory for diagnostics' }
    : { state: 'none' }

/** Collects and stores the diagnostics bundle of a lease. Returns true if nothing had to be omitted from it. */
async function capture(deps: ControllerDeps, lease: ClusterLease, instance: ClusterInstance): Promise<boolean> {
  const { clock, caches, diagnostics } = deps
  const capturedAt = clock.now()
  const pool = caches.pools.get(lease.metadata.namespace, lease.spec.poolRef)
  const { logLines = LIMITS.logLines, retentionDays = DEFAULT_RETENTION_DAYS } = pool?.spec.diagnostics ?? {}
  const deadline = AbortSignal.timeout(LIMITS.totalMs)
  const collected = await fromGuest(deps, instance, { logLines, maxBytes: LIMITS.maxBytes, deadline })
  const { omitted, ...found } = collected
  const complete = omitted.length === 0
  const head = {
    lease_id: lease.metadata.name,
    cluster_name: instance.metadata.name,
    pool: lease.spec.poolRef,
    captured_at: new Date(capturedAt).toISOString(),
    complete,
    omitted,
    lease: redact(lease),
    member: redact(withoutTemplate(instance)),
  }
  const owner = ownerKey(lease.spec.requester)
  const meta = { lease: lease.metadata.name, capturedAt, keptUntil: capturedAt + retentionDays * DAY_MS, complete }
  await diagnostics?.write({ ...meta, owner: BUNDLE_INDEX, json: JSON.stringify({ owner, pool: head.pool }) })
  await diagnostics?.write({ ...meta, owner, json: JSON.stringify({ ...head, ...found }) })
  return complete
}

/**
 * Returns an instance without its spec and `createdWith`. The lease's holder reads the bundle, and must not see the
 * pool's arguments, variables and addons.
 */
function withoutTemplate({ spec: _template, ...instance }: ClusterInstance): DraftObject {
  const { createdWith: _createdWith, ...status } = instance.status ?? {}
  return Object.assign(instance, { status })
}

async function fromGuest(
  deps: ControllerDeps,
  instance: ClusterInstance,
  options: Parameters<typeof collect>[1],
): Promise<Collected> {
  const member = memberOf(deps, instance)
  if (member?.backend === undefined) {
    return { resources: {}, logs: [], skipped: [], omitted: ['the cluster: its backend is not known here'] }
  }
  const kubeconfig = await member.backend.kubeconfig(member.target)
  const guest = createGuestClient(kubeconfig, LIMITS.requestMs)
  const read = (path: string) =>
    guest.raw('GET', path, undefined, { signal: options.deadline }).then(
      (body) => ({ body }),
      (error: unknown) => (isKubeError(error) ? { failure: error.code } : Promise.reject(error)),
    )
  try {
    return await collect(read, options)
  } finally {
    guest.close()
  }
}
