/** What can happen to a guest's pod: the syncer's passes, the host's scheduler and kubelet, the user, and faults. */

import { isFinished } from '../../../src/api/builtin/pod.ts'
import { isDeleting } from '../../../src/api/resource.ts'
import { isKubeError } from '../../../src/kube/errors.ts'
import { guestPod } from '../../support/fixtures/sync.ts'
import { meta } from '../../support/fixtures/workloads.ts'
import type { Step, WaitingModel } from '../engine/model.ts'
import { bind, change, deletePod } from './api-server.ts'
import { match } from './invariants.ts'
import { applyJudged, runPass } from './pass.ts'
import { AT, type Config, type Disturbance, encode, put, STORE_UID, viewOf, type World, within } from './world.ts'

const USER = { delete: 1, forceDelete: 1, recreate: 1 }
const CLAIMS = { delete: 1, recreate: 1, deleteClaim: 1, recreateClaim: 1 }

export const SYNCER_WORLDS: readonly Config[] = [
  { name: 'syncer-crash', budget: { ...USER, crash: 2 } },
  { name: 'syncer-host-crash', budget: { crash: 1, lostAnswer: 1, evict: 1, lose: 1, finish: 1 } },
  { name: 'syncer-edit', budget: { crash: 1, edit: 1, delete: 1, lag: 1 } },
  { name: 'syncer-lag', budget: { ...USER, lag: 1, lostAnswer: 1 } },
  { name: 'syncer-host-lag', budget: { lag: 1, lostAnswer: 1, evict: 1, lose: 1, finish: 1 } },
  { name: 'syncer-late', budget: { ...USER, lateWrite: 1, lose: 1 } },
  { name: 'syncer-job', pod: 'job', budget: { crash: 1, delete: 1, evict: 1, lose: 1, finish: 1 } },
  { name: 'syncer-empty-store', budget: { crash: 1, emptyStore: 1, lag: 1 } },
  { name: 'syncer-claim', pod: 'claim', budget: { ...CLAIMS, crash: 1, loseClaim: 1, emptyStore: 1 } },
  { name: 'syncer-claim-lag', pod: 'claim', budget: { ...CLAIMS, lag: 1, loseClaim: 1 } },
  { name: 'syncer-claim-lost', pod: 'claim', budget: { lag: 1, lostAnswer: 1, loseClaim: 1 } },
  { name: 'syncer-claim-late', pod: 'claim', budget: { ...CLAIMS, lateWrite: 1 } },
]

function addPod(world: World, { pod }: Config, uid: string): World {
  const sources = [{ configMap: { name: 'settings' } }, { serviceAccountToken: { path: 'token' } }]
  const volume = pod === 'claim' ? { persistentVolumeClaim: { claimName: 'data' } } : { projected: { sources } }
  const metadata = { uid, ...(pod === 'job' && { finalizers: ['batch.kubernetes.io/job-tracking'] }) }
  return put(world, AT.guestPod, guestPod({ enableServiceLinks: false, volumes: [{ name: 'v', ...volume }] }, metadata))
}

function addClaim(world: World, uid: string): World {
  const claim = { metadata: meta('data', { uid }), spec: { resources: { requests: { storage: '1Gi' } } } }
  return put(world, AT.guestClaim, claim)
}

function initial(config: Config): World {
  const empty = { objects: {}, budget: config.budget, counter: 1, violations: [] }
  const world = addPod(put(empty, AT.store, { metadata: meta('kube-system', { uid: STORE_UID }) }), config, 'pod-1')
  if (config.pod === 'claim') return addClaim(world, 'claim-1')
  return change(world, AT.guestMap, { metadata: meta('settings'), data: { text: 'old' } })
}

type Possible = readonly [label: string, isPossible: unknown, next: () => World]

/** The scheduler, kubelet and provisioner of the host, the Job controller of the guest, and the network. */
function progress(world: World): Possible[] {
  const { guestPod: guest, hostPod: host, hostClaim } = viewOf(world)
  const { lag, late } = world
  const setPhase = (phase: string) =>
    change(world, AT.hostPod, { status: { phase, startTime: '2026-01-01T00:00:00Z' } })
  const isEnding = host && isDeleting(host)
  const isCounted = guest?.metadata.finalizers && (isFinished(guest) || (isDeleting(guest) && !guest.spec.nodeName))
  function releaseJobPod(): World {
    const isDue = guest?.metadata.deletionGracePeriodSeconds === 0
    return isDue ? put(world, AT.guestPod, undefined) : change(world, AT.guestPod, { metadata: { finalizers: null } })
  }
  function arrive(): World {
    const rest = { ...world, late: undefined }
    try {
      return applyJudged(rest, late!, true)
    } catch (error) {
      if (!isKubeError(error)) throw error
      return rest
    }
  }
  return [
    ['the host schedules the pod', host && !host.spec.nodeName, () => bind(world, AT.hostPod, 'node')],
    ['the kubelet starts it', host?.spec.nodeName && !host.status?.phase && !isEnding, () => setPhase('Running')],
    ['its containers stop', isEnding && !isFinished(host), () => setPhase('Failed')],
    ['the kubelet removes it', isEnding && isFinished(host), () => put(world, AT.hostPod, undefined)],
    ['the Job counts the pod', isCounted, releaseJobPod],
    [
      'the host binds the claim',
      hostClaim && !hostClaim.status,
      () => change(world, AT.hostClaim, { status: { phase: 'Bound' } }),
    ],
    ['the watch catches up', lag, () => ({ ...world, lag: undefined })],
    ['the late write arrives', late, arrive],
  ]
}

function disturbances(world: World, config: Config): (readonly [Disturbance, ...Possible])[] {
  const { guestPod: guest, hostPod: host, guestClaim, hostClaim, isStoreLost } = viewOf(world)
  const kinds = config.pod === 'claim' ? ['pods', 'persistentvolumeclaims'] : ['pods', 'configmaps']
  const caches = [
    ...kinds.flatMap((kind) => [`guest/${kind}`, `host/${kind}`]),
    config.pod === 'claim' ? 'guest/persistentvolumes' : 'host/secrets',
  ]
  const lag = (cache: string) => () => ({ ...world, lag: { cache, shown: within(world.objects, cache) } })
  const emptied = () =>
    put({ ...world, objects: within(world.objects, 'host') }, AT.store, { metadata: meta('kube-system') })
  const runs = host?.status?.phase === 'Running'
  return [
    ...caches.map((cache) => ['lag', `the watch of ${cache} lags`, !world.lag, lag(cache)] as const),
    ['emptyStore', 'the guest loses its store', true, emptied],
    ['delete', 'the user deletes the pod', guest, () => deletePod(world, AT.guestPod)],
    ['forceDelete', 'the user deletes the pod by force', guest, () => deletePod(world, AT.guestPod, 0)],
    ['recreate', 'the user creates the pod again', !guest && !isStoreLost, () => addPod(world, config, 'pod-2')],
    ['edit', 'the user edits the ConfigMap', true, () => change(world, AT.guestMap, { data: { text: 'new' } })],
    ['evict', 'the host evicts the pod', host, () => deletePod(world, AT.hostPod)],
    ['lose', 'the host loses the pod', host, () => put(world, AT.hostPod, undefined)],
    ['finish', 'the pod succeeds', runs, () => change(world, AT.hostPod, { status: { phase: 'Succeeded' } })],
    ['deleteClaim', 'the user deletes the claim', guestClaim && !guest, () => put(world, AT.guestClaim, undefined)],
    [
      'recreateClaim',
      'the user creates the claim again',
      !guestClaim && !isStoreLost,
      () => addClaim(world, 'claim-2'),
    ],
    ['loseClaim', 'the host loses the claim', hostClaim && !host, () => put(world, AT.hostClaim, undefined)],
  ]
}

async function steps(state: World, config: Config): Promise<Step<World>[]> {
  const world = { ...state, violations: [] }
  const found: Step<World>[] = []
  const left = (kind: Disturbance): number => world.budget[kind] ?? 0
  const disturb = (kind: Disturbance, label: string, next: World) =>
    found.push({ label, fair: false, next: { ...next, budget: { ...world.budget, [kind]: left(kind) - 1 } } })
  for (const pass of ['pod', config.pod === 'claim' ? 'claim' : 'ConfigMap'] as const) {
    const { world: next, writes } = await runPass(world, pass)
    if (writes.length > 0) found.push({ label: `pass of the ${pass}: ${writes.join(', ')}`, fair: true, next })
    for (const fault of ['crash', 'lostAnswer', 'lateWrite'] as const) {
      for (const [write, what] of left(fault) > 0 ? writes.entries() : []) {
        disturb(fault, `pass of the ${pass}: ${fault} at ${what}`, (await runPass(world, pass, { fault, write })).world)
      }
    }
  }
  for (const [label, isPossible, next] of progress(world))
    if (isPossible) found.push({ label, fair: true, next: next() })
  for (const [kind, label, isPossible, next] of disturbances(world, config)) {
    if (isPossible && left(kind) > 0) disturb(kind, label, next())
  }
  return found
}

export const syncerModel = (config: Config): WaitingModel<World> => ({
  name: config.name,
  initial: () => initial(config),
  encode,
  steps: (world) => steps(world, config),
  violations: ({ violations }) => violations,
  match: (world) => match(world, config),
  atRest: () => [],
  // `match` already fixes the end for each desired state.
  ending: () => ({ desired: '', end: '' }),
})
