/** The clusters behind the members. They boot, fail and terminate in separate steps, and they outlive the operator. */

import type { DestroyState, MemberTarget, ProbeResult } from '../../../src/backends/backend.ts'
import type { Inspection } from '../../../src/core/cleanup/inspection.ts'
import type { MemberEvidence } from '../../../src/core/instance/observed.ts'
import { CAPABILITIES } from '../../support/fixtures/builders.ts'
import { ensuredBehindFinalizer } from './invariants.ts'
import type { Session } from './session.ts'
import { worldSnapshots } from './snapshots.ts'
import { blame, type Cluster, type ClusterState, setCluster } from './world.ts'
import { isHeld } from './writes.ts'

const STATES: Readonly<Record<ClusterState, MemberEvidence['state']>> = {
  booting: 'Provisioning',
  hanging: 'Provisioning',
  dying: 'Provisioning',
  full: 'Unschedulable',
  failed: 'Failed',
  running: 'Running',
  sick: 'Running',
}

const WITH_PROOF = { ...CAPABILITIES, gates: new Set(['DeploymentReady']), supportsVerifiedDestroy: true }

/** Returns the initial state of a new cluster of this version. */
function firstState(version: string): ClusterState {
  if (version === 'bad') return 'failed'
  if (version === 'hang') return 'hanging'
  return version === 'full' ? 'full' : 'booting'
}

export class WorldBackend {
  readonly #session: Session

  constructor(session: Session) {
    this.#session = session
  }

  get snapshots() {
    return worldSnapshots(this.#session)
  }

  defaultGates() {
    return []
  }

  capabilities() {
    return WITH_PROOF
  }

  async ensure({ uid, name, cluster: { version } }: MemberTarget) {
    const world = ensuredBehindFinalizer(this.#session.world, name)
    const cluster: Cluster = world.clusters.get(uid) ?? { version, state: firstState(version) }
    this.#session.world = setCluster(world, uid, cluster)
    return { state: STATES[cluster.state], message: cluster.state }
  }

  async probe({ uid }: MemberTarget): Promise<ProbeResult> {
    const healthy = this.#session.world.clusters.get(uid)?.state === 'running'
    return healthy ? { healthy } : { healthy, message: 'connection refused' }
  }

  async kubeconfig(): Promise<string> {
    return ''
  }

  async destroy({ uid, name }: MemberTarget): Promise<DestroyState> {
    const { world } = this.#session
    const cluster = world.clusters.get(uid)
    const judged = blame(world, !isHeld(world, uid), `I6: ${name} was destroyed under a live lease`)
    this.#session.world = setCluster(judged, uid, cluster && { ...cluster, state: 'dying' })
    if (cluster?.fault === 'throws') throw new Error('the host refuses')
    const gone = cluster === undefined || (cluster.fault !== undefined && cluster.fault !== 'stuck')
    return { gone, remaining: gone ? [] : ['process'] }
  }

  async inspect({ uid, name }: MemberTarget): Promise<Inspection> {
    const cluster = this.#session.world.clusters.get(uid)
    if (cluster?.fault === 'blind') throw new Error('forbidden')
    if (cluster?.fault === 'silent') return []
    const state = cluster === undefined ? 'absent' : 'present'
    return [{ subject: 'process', entry: { kind: 'Process', name, uid }, state, how: state }]
  }
}
