/** Verified cleanups: their faults, how users respond to them, and their invariants. */

import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../../src/api/v1alpha1/cluster-lease.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import type { Step } from '../engine/model.ts'
import { setCluster, TICK_MS, type World } from './world.ts'
import { updateInstance, updateLease } from './writes.ts'

const annotated = <T extends ClusterInstance | ClusterLease>(object: T, key: string, value: string): T => ({
  ...object,
  metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, [key]: value } },
})

export function* cleanupDisturbances(world: World): Generator<Step<World>> {
  for (const {
    metadata: { name, uid },
    status,
  } of world.instances) {
    const cluster = world.clusters.get(uid)
    if (status?.phase === 'Quarantined' && world.budget.requests > 0) yield* requests(world, name)
    if (!status?.binding?.cleanupMode || status.phase !== 'Recycling' || cluster?.state !== 'running' || cluster.fault)
      continue
    for (const fault of world.config.cleanupFaults ?? [])
      yield {
        label: `the cleanup of ${name}: ${fault}`,
        fair: false,
        next: setCluster(world, uid, { ...cluster, fault }),
      }
  }
}

function* requests(world: World, name: string): Generator<Step<World>> {
  const budget = { ...world.budget, requests: world.budget.requests - 1 }
  for (const key of [Annotation.quarantineRetry, Annotation.quarantineRelease]) {
    const { world: next } = updateInstance(world, 'other', { name, fence: {} }, (member) =>
      annotated(member, key, `r${budget.requests}`),
    )
    yield { label: `${name} gets ${key}`, fair: false, next: { ...next, budget } }
  }
}

/** Users act only on what they can see, so a missing quarantine or receipt keeps the world from settling. */
export function* peopleFollowUp(world: World): Generator<Step<World>> {
  if (!world.config.verified) return
  for (const { metadata, status } of world.instances) {
    if (status?.phase === 'Quarantined' && world.clusters.has(metadata.uid))
      yield {
        label: `what is left of ${metadata.name} is removed by hand`,
        fair: true,
        next: setCluster(world, metadata.uid, undefined),
      }
  }
  for (const {
    metadata: { name, annotations },
    status,
  } of world.leases) {
    const receipt = status?.teardownReceipt
    if (annotations !== undefined || (receipt?.outcome !== 'verified' && !receipt?.abandoned)) continue
    const { world: next } = updateLease(world, { name, fence: {} }, (lease) =>
      annotated(lease, Annotation.teardownReceiptAcknowledged, 'yes'),
    )
    yield { label: `the receipt of ${name} is acknowledged`, fair: true, next }
  }
}

export const cleanupViolations = (world: World): string[] =>
  world.config.verified
    ? world.leases.flatMap((lease) => [...bindingViolations(world, lease), ...receiptViolations(world, lease)])
    : []

/** The process, the kubeconfig and the connect token. */
const PARTS = 3

function bindingViolations({ instances }: World, { spec, status }: ClusterLease): string[] {
  const member = instances.find(({ metadata }) => metadata.uid === status?.binding?.instance.uid)?.status
  if (status?.phase !== 'Bound' || member === undefined) return []
  if (member.quarantine) return ['Quarantine: a quarantined member was handed out']
  const isComplete = spec.cleanupMode === 'Standard' || member.creationManifest?.length === PARTS
  return isComplete ? [] : ['Receipt: a lease is bound before its manifest is complete']
}

function receiptViolations({ clusters, tokens, kubeconfigs }: World, { status }: ClusterLease): string[] {
  if (status?.teardownReceipt === undefined) return []
  const { instance, lease, outcome, checks, abandoned } = status.teardownReceipt
  if (abandoned && !/^r\d$/.test(abandoned.reason)) return ['Receipt: a cleanup was given up and nobody asked for it']
  if (outcome !== 'verified') return []
  if (clusters.has(instance.uid) || kubeconfigs.includes(instance.uid) || tokens.includes(lease.uid))
    return ['Receipt: verified, and something is left']
  return checks.flatMap(({ verified }) => verified).length === PARTS ? [] : ['Receipt: verified, and incomplete']
}

export function encodeCleanup({ config, clusters, memory, now }: World, { metadata, status }: ClusterInstance): string {
  if (!config.verified) return ''
  const { inspection } = memory.evidence.get(metadata.uid) ?? {}
  const { reason, subjects, retries, lastRetry } = status?.quarantine ?? {}
  return JSON.stringify([
    clusters.get(metadata.uid)?.fault,
    metadata.annotations,
    status?.creationManifest?.length,
    [reason, subjects?.length, retries, lastRetry],
    inspection && [inspection.subjects.map(({ state }) => state), inspection.requests, now - inspection.at < TICK_MS],
  ])
}
