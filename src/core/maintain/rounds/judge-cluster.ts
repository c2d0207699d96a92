/**
 * Judges a cluster that a round has reached, for the round and for `kobe node status`. It decides from the cluster's objects
 * and its mark, so a process that starts a night later comes to the same result:
 *
 * 1. *Trouble* is a changed node that is down, a workload that fails only on changed nodes, or a failing check. It is stored in the mark.
 * 2. The command is rejected for a suspect node, for a node that has been down for too long, and for one that is removed while in trouble.
 * 3. Without trouble, and until a later wave has begun, `judgeBake` decides whether the proof and the bake time still count.
 */

import type { Node } from '../../../api/builtin/node.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { formatDuration } from '../../../api/duration.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { someOf } from '../../../base/some-of.ts'
import { isLeaving } from '../../nodes/state/in-service.ts'
import { named } from '../../nodes/state/problem.ts'
import { momentOf } from '../../nodes/state/run-facts.ts'
import type { RunRecord } from '../record/record.ts'
import { MAX_OUTAGE_MS } from '../record/run-life.ts'
import { nodesInProgress } from '../start/resume.ts'
import { isSuspectOfRun } from '../turns/node-changes.ts'
import { type ChangedNode, changedNodes, lostInTurn, overwrittenNodes } from './changed-nodes.ts'
import type { Finding, Rejection } from './decisions.ts'
import { failingPods } from './failing-workloads.ts'
import { judgeBake, restartsFinding } from './judge-bake.ts'
import type { RoundMark, StoredTrouble } from './round-mark.ts'

/** Something that holds the round. It ends the process only once it `hasLasted`, because a single reading may be a fluke. */
export interface Trouble {
  readonly message: string
  readonly hasLasted: boolean
  /** Set if an approval would end it. */
  readonly mayBeApproved?: true
}

export interface ClusterObserved {
  readonly change: string
  readonly mark: RoundMark
  readonly nodes: readonly Node[]
  /** It is undefined if the pods were not read, because the cluster is not finished. */
  readonly pods: readonly TrimmedPod[] | undefined
  /** The check that fails. It is null if all pass, and undefined if none were run. */
  readonly check: Trouble | null | undefined
  /** The change's unfinished run, and whether a process is working on it. */
  readonly record: RunRecord | undefined
  readonly isWorking: boolean
  readonly rejections: readonly Rejection[]
  readonly requireProof: boolean
  readonly laterWaves: 'None' | 'Waiting' | 'Begun'
  readonly nodeTimeoutMs: number
  /** Since when this process has been watching the cluster without a gap. */
  readonly watchedSince: number
  readonly now: number
}

export interface Judgement {
  /** The mark as it has to be stored. */
  readonly mark: RoundMark
  readonly rejection?: Finding | undefined
  readonly trouble?: Trouble | undefined
  /** What has happened to changed nodes, and holds nothing. */
  readonly remarks: readonly string[]
}

const MAX_NAMED = 20

const namesOf = (nodes: readonly { readonly name: string; readonly uid: string }[]): Finding['nodes'] =>
  nodes.slice(0, MAX_NAMED).map(({ name, uid }) => ({ name, uid }))

/** Returns the nodes that have caused one of the rejections, and are still down or suspect. */
export function brokenNodes(rejections: readonly Rejection[], nodes: readonly Node[]): Node[] {
  const uids = new Set(rejections.flatMap((one) => one.nodes.map(({ uid }) => uid)))
  return nodes.filter((node) => uids.has(node.metadata.uid) && (!hasReadyCondition(node) || isSuspectOfRun(node)))
}

/** An approval sets aside what its rejection has named, and the count of restarts begins anew. */
function afterApprovals({ mark, rejections }: ClusterObserved): RoundMark {
  const last = rejections.findLast(({ released }) => released)
  if (last === undefined || last.id === mark.approvedRejection) return mark
  const trouble = (mark.trouble?.since ?? '') <= last.time ? undefined : mark.trouble
  return omitUndefined<RoundMark>({ ...mark, approvedRejection: last.id, restarts: undefined, trouble })
}

function factsOf(observed: ClusterObserved) {
  const { nodes, rejections, record, isWorking, requireProof, watchedSince } = observed
  const mark = afterApprovals(observed)
  const released = rejections.filter((one) => one.released)
  const isSetAside = ({ uid, changedAt }: ChangedNode): boolean =>
    released.some((one) => changedAt <= momentOf(one.time, 0) && one.nodes.some((node) => node.uid === uid))
  const inProgress = isWorking && record ? nodesInProgress(record) : new Set()
  const all = changedNodes(observed, nodes)
  const changed = all.filter((node) => !isSetAside(node) && !inProgress.has(node.name))
  const tolerated = Math.floor(Math.max(mark.changed ?? 0, all.length) / 100)
  const isStored = ({ uid }: ChangedNode): boolean => mark.trouble?.nodes.some((one) => one.uid === uid) === true
  // A wave without a proof may be a cluster that is switched off at night.
  const isUnblamed = (node: ChangedNode): boolean =>
    node.hasFailedOtherwise ||
    (!requireProof && node.hasSucceeded && (node.downSince ?? watchedSince) < watchedSince && !isStored(node))
  const allDown = changed.filter(({ downSince }) => downSince !== undefined)
  const { unblamed = [], down = [] } = Object.groupBy(allDown.length > tolerated ? allDown : [], (node) =>
    isUnblamed(node) ? 'unblamed' : 'down',
  )
  return { ...observed, mark, released, all, changed, tolerated, allDown, unblamed, down }
}

type Facts = ReturnType<typeof factsOf>

type FoundTrouble = Omit<StoredTrouble, 'since' | 'hasLasted' | 'changed'> & {
  readonly since?: number
  readonly hasLasted?: boolean
}

function ofNodes({ down, mark, now }: Facts): FoundTrouble | undefined {
  if (down.length === 0) return undefined
  const nodes = down.slice(0, MAX_NAMED).map(({ name, uid, downSince = now }) => {
    const stored = mark.trouble?.nodes.find((one) => one.uid === uid)?.downSince
    return { name, uid, downSince: stored ?? formatTimestamp(downSince) }
  })
  const since = Math.min(...down.map(({ downSince = now }) => downSince))
  const hasLasted = down.some(({ hasSucceeded }) => !hasSucceeded)
  return { kind: 'Nodes', message: `${named(down)} went down after the change`, nodes, workloads: [], since, hasLasted }
}

function ofPods({ pods = [], mark, changed, released, now }: Facts): FoundTrouble | undefined {
  const excused = released.flatMap(({ time, workloads }) => (time >= (mark.roundStart ?? '') ? workloads : []))
  const { steady = [], trouble: { workloads: troubled = [] } = {} } = mark
  // The pods of a node that is down say nothing more than the node does.
  const up = changed.filter(({ downSince }) => downSince === undefined)
  const failing = failingPods(pods, { steady, troubled, changed: new Set(up.map(({ name }) => name)), now }).filter(
    ({ workload }) => !excused.includes(workload),
  )
  if (failing.length === 0) return undefined
  return {
    kind: 'Pods',
    message: `pods fail on changed nodes: ${someOf(failing.map(({ text }) => text))}`,
    nodes: namesOf(up.filter(({ name }) => failing.some(({ node }) => node === name))),
    workloads: [...new Set(failing.map(({ workload }) => workload))].slice(0, MAX_NAMED),
  }
}

const hasLasted = (trouble: StoredTrouble | undefined, now: number): boolean =>
  trouble !== undefined && (trouble.hasLasted === true || now - momentOf(trouble.since, 0) > MAX_OUTAGE_MS)

/** Returns the trouble as it has to be stored. Trouble of a kind that was not looked for stays. */
function troubleOf(facts: Facts): StoredTrouble | undefined {
  const {
    mark: { trouble: stored },
    pods,
    check,
    all,
    now,
  } = facts
  const ofCheck = check ? ({ kind: 'Check', ...check, nodes: [], workloads: [] } satisfies FoundTrouble) : undefined
  const found: FoundTrouble | undefined = ofNodes(facts) ?? ofPods(facts) ?? ofCheck
  const isUnseen = { Nodes: false, Pods: pods === undefined, Check: check === undefined }
  if (found === undefined) return stored && isUnseen[stored.kind] ? stored : undefined
  return omitUndefined<StoredTrouble>({
    ...found,
    since: stored?.since ?? formatTimestamp(found.since ?? now),
    hasLasted: stored?.hasLasted || found.hasLasted || undefined,
    changed: stored?.changed ?? all.length,
  })
}

const finding = (cause: string, nodes: Finding['nodes'], workloads: readonly number[] = []): Finding => ({
  cause,
  nodes,
  workloads,
})

/** The test of a suspect node may still clear it, so only its result counts. */
function suspectFinding({ changed, isWorking, record }: Facts): Finding | undefined {
  const { suspicion } = record?.cluster?.operation ?? {}
  const suspects = isWorking || (suspicion && !suspicion.concluded) ? [] : changed.filter((one) => one.isSuspect)
  return suspects.length > 0 ? finding(`it has probably broken ${named(suspects)}`, namesOf(suspects)) : undefined
}

/** A node that has been repaired since has been down from the stored time until it became Ready. */
function downFinding({ changed, down, mark, nodeTimeoutMs, now }: Facts): Finding | undefined {
  const lost = changed.filter((node) => {
    const stored = mark.trouble?.nodes.find(({ uid }) => uid === node.uid)?.downSince
    const until = down.includes(node) ? now : node.backAt
    return until !== undefined && until - momentOf(stored, node.downSince ?? until) >= nodeTimeoutMs
  })
  const cause = `${named(lost)} stayed down for ${formatDuration(nodeTimeoutMs)} after the command`
  return lost.length > 0 ? finding(cause, namesOf([...new Set([...lost, ...down])])) : undefined
}

/** Deleting or rebuilding a broken node removes the evidence, and not the fault. A failing check names no node, so any changed one counts. */
function removalFinding({ mark: { trouble }, nodes, all, now }: Facts): Finding | undefined {
  if (trouble === undefined || !hasLasted(trouble, now)) return undefined
  const present = new Set(nodes.flatMap(({ metadata, spec }) => (isLeaving(spec) ? [] : metadata.uid)))
  const gone = trouble.nodes.filter(({ uid }) => !present.has(uid))
  if (gone.length === 0 && (trouble.kind !== 'Check' || all.length >= trouble.changed)) return undefined
  const cause = `${trouble.message}, and then ${gone.length > 0 ? named(gone) : 'a changed node'} got deleted or rebuilt`
  return finding(cause, namesOf(trouble.nodes), trouble.workloads)
}

/** A process that was killed has stored no trouble for the node whose turn it was. */
function lossFinding(facts: Facts): Finding | undefined {
  const lost = (facts.isWorking ? [] : lostInTurn(facts, facts.nodes)).filter(
    ({ startedAt }) => !facts.released.some(({ time }) => time >= startedAt),
  )
  return lost.length > 0 ? finding(`${named(lost)} got deleted or rebuilt before coming back from it`, []) : undefined
}

/** Returns what holds the round without being this command's fault. It is not stored, and ends with its cause. */
function holdOf(facts: Facts): Trouble | undefined {
  const { nodes, rejections, changed, unblamed, now } = facts
  const metadataOf = (all: readonly Node[]): string => named(all.map(({ metadata }) => metadata))
  const broken = brokenNodes(
    rejections.filter(({ released }) => !released),
    nodes,
  )
  if (broken.length > 0)
    return {
      message: `${metadataOf(broken)} caused a rejection, and must be repaired first`,
      hasLasted: true,
      mayBeApproved: true,
    }
  const overwritten = overwrittenNodes(facts, nodes)
  if (overwritten.length > 0)
    return { message: `${metadataOf(overwritten)} got another command after this one`, hasLasted: true }
  const names = new Set(changed.map(({ name }) => name))
  const suspects = nodes.filter((node) => names.has(node.metadata.name) && isSuspectOfRun(node))
  if (suspects.length > 0) return { message: `a change has probably broken ${metadataOf(suspects)}`, hasLasted: true }
  const hasWaited = unblamed.some(({ downSince = now }) => now - downSince > MAX_OUTAGE_MS)
  return unblamed.length > 0
    ? { message: `${named(unblamed)} went down after the change`, hasLasted: hasWaited }
    : undefined
}

/** In the last wave, a node that is down keeps the command from nobody. */
const rejectionIn = (facts: Facts): Finding | undefined =>
  suspectFinding(facts) ??
  (facts.laterWaves === 'None'
    ? undefined
    : (downFinding(facts) ?? removalFinding(facts) ?? lossFinding(facts) ?? restartsFinding(facts.mark)))

const markWith = ({ mark, all, laterWaves }: Facts, trouble: StoredTrouble | undefined): RoundMark =>
  omitUndefined<RoundMark>({
    ...mark,
    trouble,
    changed: Math.max(mark.changed ?? 0, all.length) || undefined,
    isPassed: mark.isPassed || laterWaves === 'Begun' || undefined,
  })

export function judgeCluster(observed: ClusterObserved): Judgement {
  const facts = factsOf(observed)
  const { all, allDown, down, unblamed, laterWaves, isWorking, now } = facts
  const trouble = troubleOf(facts)
  const mark = markWith(facts, trouble)
  const rejection = rejectionIn(facts)
  const hold = trouble ? { message: trouble.message, hasLasted: hasLasted(trouble, now) } : holdOf(facts)
  const isTolerated = allDown.length > down.length + unblamed.length
  const remarks = isTolerated ? [`Down, within one in a hundred changed nodes: ${named(allDown)}`] : []
  const isGating = laterWaves === 'Waiting' && !mark.isPassed && mark.isFinished && !isWorking
  if (rejection || hold || !isGating) return { mark, rejection, trouble: hold, remarks }
  const healed = hasLasted(facts.mark.trouble, now) ? facts.mark.trouble : undefined
  const bake = judgeBake({ ...facts, mark, healed, present: all.length, tolerated: facts.tolerated - allDown.length })
  return { ...bake, remarks: [...remarks, ...bake.remarks] }
}
