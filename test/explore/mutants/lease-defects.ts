/** Defects to plant in the lease lifecycle: planners, the order of a binding, admission and extension. */
import type { PlantedDefect } from './planted-defect.ts'

const CORE = 'src/core/lease'
const CONTROLLER = 'src/controllers/lease'
const HTTP = 'src/http/leases'

const BINDING_DEFECTS: readonly PlantedDefect[] = [
  {
    name: 'the reservation of a member is not fenced by its version',
    breaks: 'I1',
    file: `${CONTROLLER}/execute.ts`,
    find: 'patchStatus(client, caches.instances, instance, status)',
    replace:
      "client.patch(CLUSTER_INSTANCES, refOf(instance), { type: 'merge', body: { status } }, { subresource: 'status' })",
    worlds: ['lease-overtaken'],
  },
  {
    name: 'a reservation that was lost is taken for won',
    breaks: 'I1',
    file: `${CONTROLLER}/execute.ts`,
    find: 'return ignoreLostRace(() => reserveInstance(pass, action))',
    replace: 'await ignoreLostRace(() => reserveInstance(pass, action))\n      return true',
    worlds: ['lease-overtaken'],
  },
  {
    name: 'Bound is written without a reservation',
    breaks: 'I1',
    file: `${CORE}/pending.ts`,
    find: '[...intent, reserve(chosen, binding)]',
    replace: 'intent',
    worlds: ['lease-one'],
  },
  {
    name: 'an old intent is completed on a member that another lease holds',
    breaks: 'I1',
    file: `${CORE}/pending.ts`,
    find: 'observed.taken?.has(instance.metadata.uid) !== true',
    replace: 'true',
    worlds: ['lease-intent'],
  },
  {
    name: 'an intent is taken for a reservation',
    breaks: 'I1',
    file: `${CORE}/pending.ts`,
    find: 'status?.binding?.bindingId === bindingId && status.phase === InstancePhase.Leased',
    replace: 'true',
    worlds: ['lease-intent'],
  },

  {
    name: 'a used member counts as free',
    breaks: 'I1',
    file: `${CORE}/candidates.ts`,
    find: "bucketOf(instance) === 'ready' && instance.metadata.deletionTimestamp === undefined",
    replace: 'bucketOf(instance) !== undefined && instance.metadata.deletionTimestamp === undefined',
    worlds: ['lease-queue', 'lease-overtaken'],
  },

  {
    name: 'a member that answers by a lagging cache is taken for gone',
    breaks: 'I6',
    file: `${CONTROLLER}/observe.ts`,
    find: 'const instance = await readInstance(deps, ref.name, namespace)',
    replace: 'const instance = known',
    worlds: ['lease-lag-new'],
  },
  {
    name: 'an older view of a bound member ends the lease',
    breaks: 'I6',
    file: `${CORE}/bound.ts`,
    find: "if (observed.bound.state === 'found' && needsRepair(observed.bound.instance, lease))",
    replace: "if (observed.bound.state === 'none' && needsRepair(observed.lease as never, lease))",
    worlds: ['lease-lag'],
  },
  {
    name: 'a member is offered again after its lease',
    breaks: 'I2',
    file: 'src/core/instance/leased.ts',
    find: 'if (end !== undefined) return toRecycling',
    replace:
      "if (end !== undefined) return { status: { ...toRecycling(observed, end, now).status!, phase: 'Ready', leaseRef: undefined, binding: undefined } }\n  if (end) return toRecycling",
    worlds: ['lease-one'],
  },
  {
    name: 'a member that is deleted by hand goes under its lease',
    breaks: 'I6',
    file: 'src/core/instance/plan-instance.ts',
    find: 'if (isInUse(observed)) return planLeased(observed, now)',
    replace:
      'if (isInUse(observed) && instance.metadata.deletionTimestamp === undefined) return planLeased(observed, now)',
    worlds: ['lease-by-hand'],
  },
  {
    name: 'the lease of a reserved member keeps nothing of the reservation',
    breaks: 'I3',
    file: 'src/core/instance/instance-status.ts',
    find: 'leaseRef:',
    replace: 'leaseRefX:',
    worlds: ['lease-one'],
  },
]

const END_DEFECTS: readonly PlantedDefect[] = [
  {
    name: 'the TTL of a lease is not enforced',
    breaks: 'I8',
    file: `${CORE}/bound.ts`,
    find: 'if (now >= expiry) return end',
    replace: 'if (now < 0) return end',
    worlds: ['lease-expires'],
  },
  {
    name: 'a lease is not woken for its expiry',
    breaks: 'Wake',
    file: `${CORE}/bound.ts`,
    find: 'wakeAt: [expiry, idleAt, collectBy],',
    replace: 'wakeAt: [idleAt, collectBy],',
    worlds: ['lease-expires'],
  },
  {
    name: 'nobody wakes a lease for its missing heartbeat',
    breaks: 'Wake',
    file: `${CORE}/bound.ts`,
    find: 'wakeAt: [expiry, idleAt, collectBy],',
    replace: 'wakeAt: [expiry, collectBy],',
    worlds: ['lease-idles'],
  },
  {
    name: 'use of a cluster is no sign of life',
    breaks: 'Idle',
    file: `${HTTP}/lease-writes.ts`,
    find: '? undefined : usedStatus(now, at)',
    replace: '? undefined : usedStatus(now, at) && undefined',
    worlds: ['lease-idles'],
  },
  {
    name: 'a lease that looks idle is read again, and judged by what the cache shows',
    breaks: 'Idle',
    file: `${CONTROLLER}/observe.ts`,
    find: 'deps.caches.leases.record(read)\n    return read',
    replace: 'return { ...read, status: lease.status! }',
    worlds: ['lease-idles'],
  },
  {
    name: 'a lease is extended once more than allowed',
    breaks: 'Extension',
    file: `${CORE}/plan-extension.ts`,
    find: 'status.extensionsCount >= maxExtensions',
    replace: 'status.extensionsCount > maxExtensions',
    worlds: ['lease-expires'],
  },
  {
    name: 'an extension goes past the longest life',
    breaks: 'Extension',
    file: `${CORE}/plan-extension.ts`,
    find: 'if (expiresAt > longest) return beyond',
    replace: 'if (expiresAt < 0) return beyond',
    worlds: ['lease-longest'],
  },
  {
    name: 'the token outlives its lease',
    breaks: 'I8',
    file: `${CORE}/terminal.ts`,
    find: "connectTokenExists ? [{ kind: 'DeleteConnectToken' }] : []",
    replace: 'connectTokenExists ? [] : []',
    worlds: ['lease-expires'],
  },

  {
    name: 'an ended lease is never deleted',
    breaks: 'Convergence',
    file: `${CORE}/terminal.ts`,
    find: "{ actions: [{ kind: 'DeleteLease', uid, resourceVersion }] }",
    replace: '{}',
    worlds: ['lease-one'],
  },
  {
    name: 'a lease that is past its end is extended',
    breaks: 'Extension',
    file: `${CORE}/plan-extension.ts`,
    find: 'if (now >= expiry) return refuse',
    replace: 'if (now < 0) return refuse',
    worlds: ['lease-expires'],
  },
  {
    name: 'a lease in the queue is not told why',
    breaks: 'I7',
    file: `${CORE}/pending.ts`,
    find: 'status: waitingStatus(lease, position, cause, now),',
    replace: 'status: { ...waitingStatus(lease, position, cause, now), conditions: [] },',
    worlds: ['lease-queue'],
  },
  {
    name: 'nobody wakes a lease whose time in the queue is over',
    breaks: 'Wake',
    file: `${CORE}/pending.ts`,
    find: 'wakeAt: [\n      queueDeadline(observed, now),',
    replace: 'wakeAt: [',
    worlds: ['lease-queue'],
  },
]

const ADMISSION_DEFECTS: readonly PlantedDefect[] = [
  {
    name: 'admitted requests whose lease is not there yet do not count',
    breaks: 'I11',
    file: `${CORE}/admission/decide.ts`,
    find: 'leases.filter(isActive).length + pending.length',
    replace: 'leases.filter(isActive).length + pending.length * 0',
    worlds: ['lease-cap'],
  },
  {
    name: 'the record of admissions is replaced whoever wrote it last',
    breaks: 'I11',
    file: `${HTTP}/admission/admission-record.ts`,
    find: 'await client.replace(CONFIG_MAPS, { ...record.object, metadata, data })',
    replace: 'await client.replace(CONFIG_MAPS, { metadata: { ...metadata, resourceVersion: undefined }, data })',
    worlds: ['lease-cap-again'],
  },
  {
    name: 'the leases are listed before the record is read',
    breaks: 'I11',
    file: `${HTTP}/admission/reserve.ts`,
    find: 'const found = await records.read(key)\n  const list = await leasesOf(deps, key)',
    replace: 'const list = (line.seen ??= await leasesOf(deps, key))\n  const found = await records.read(key)',
    worlds: ['lease-cap-again'],
  },

  {
    name: 'an entry of the record is void at once',
    breaks: 'I11',
    file: `${HTTP}/admission/admission-line.ts`,
    find: '&& now - at < ENTRY_TTL_MS',
    replace: '&& now - at < 0',
    worlds: ['lease-cap'],
  },
  {
    name: 'the same key makes a lease of its own each time',
    breaks: 'I10',
    file: `${CORE}/admission/decide.ts`,
    find: '(request.idempotency?.keyHash ?? nameHex)',
    replace: '(nameHex)',
    worlds: ['lease-key'],
  },
  {
    name: 'a half-done binding does not count against the quota',
    breaks: 'I11',
    file: `${CONTROLLER}/binder.ts`,
    find: 'lease.metadata.uid && this.#holdsMember(other)',
    replace: 'lease.metadata.uid && !isPending(other)',
    worlds: ['lease-kubectl', 'leases-kubectl'],
  },
  {
    name: 'leases that wait do not count against the cap',
    breaks: 'I11',
    file: `${CORE}/lease-state.ts`,
    find: "(phase === 'Pending' || phase === 'Bound')",
    replace: "(phase === 'Bound')",
    worlds: ['lease-cap'],
  },
]

const TEAM_DEFECTS: readonly PlantedDefect[] = [
  {
    name: "a team's limit is judged from the caches alone",
    breaks: 'I15',
    file: `${CORE}/pending.ts`,
    find: 'if (place.length > 0) return',
    replace: 'if (place.length < 0) return',
    worlds: ['leases-team-lag'],
  },
  {
    name: 'an ended lease keeps its place while it is kept for reading',
    breaks: 'I15',
    file: `${CORE}/team-limit.ts`,
    find: 'slice(isOver(lease) ? 0 : 1)',
    replace: 'slice(1)',
    worlds: ['lease-team-expires'],
  },
]

export const LEASE_DEFECTS: readonly PlantedDefect[] = [
  ...BINDING_DEFECTS,
  ...END_DEFECTS,
  ...ADMISSION_DEFECTS,
  ...TEAM_DEFECTS,
]
