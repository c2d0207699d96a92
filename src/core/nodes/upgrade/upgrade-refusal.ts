/** Checks whether an upgrade may start, and returns the objection of the first rule that refuses it. */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { describeAlert } from '../limits/health.ts'
import { cannotLose } from '../limits/quorum.ts'
import type { ClusterNode, NodesObserved } from '../model.ts'
import { stateOf } from '../state/held-cluster.ts'
import { missingData, named, type Problem } from '../state/problem.ts'
import { countByType, isRunning, isServing } from '../state/run-facts.ts'
import { compareToTarget, comparisonOf, isBehind, parseVersion, sameVersion } from '../state/version.ts'
import type { NodeVersion, UpgradeFacts } from '../upgrade-facts.ts'
import { isPartlyUpgraded, unfinishedUpgrade } from './upgrade-record.ts'

interface Question {
  readonly observed: NodesObserved
  readonly upgrade: UpgradeFacts
  readonly target: string
  /** The versions of the nodes that belong to a node group. */
  readonly nodes: readonly NodeVersion[]
}

export function upgradeRefusal(observed: NodesObserved): Problem | undefined {
  const { version: target = '' } = observed.operation.spec
  const problem = unsupportedRequest(observed, target)
  const { upgrade } = observed
  if (problem !== undefined || upgrade === undefined || missingData(observed) !== undefined) return problem
  const nodes = observed.members.flatMap(({ name, type, node }) =>
    node === undefined ? [] : { name, version: node.kubeletVersion, isControl: type === 'control' },
  )
  return RULES.map((rule) => rule({ observed, upgrade, target, nodes })).find((objection) => objection !== undefined)
}

/** The maximum length of a target version, which has to fit into `status.upgrade.version` together with a leading `v`. */
const MAX_VERSION_LENGTH = 63

function unsupportedRequest({ operation, cluster, capabilities }: NodesObserved, target: string): Problem | undefined {
  if (parseVersion(target)?.major !== 1 || target.length > MAX_VERSION_LENGTH)
    return { reason: NodeReason.VersionRefused, message: `"${target}" is not a full Kubernetes version such as 1.34.2` }
  const alternative = 'to upgrade by replacing nodes, roll out a newer image with strategy Replace'
  if (operation.spec.strategy === 'Replace')
    return { reason: NodeReason.Unsupported, message: `an Upgrade works in place; ${alternative}` }
  if (capabilities.upgrade) return undefined
  const needs = cluster.spec.provider.type === 'reboot' ? ' without provider.reboot.upgrade' : ''
  const hint = capabilities.replace ? `; ${alternative}` : needs
  const message = `provider ${cluster.spec.provider.type} cannot upgrade machines in place${hint}`
  return { reason: NodeReason.Unsupported, message }
}

const minorOf = (version: string | undefined): number => parseVersion(version)?.minor ?? 0

const withVersions = (nodes: readonly NodeVersion[]): string =>
  named(nodes.map(({ name, version }) => `${name} (${version || 'no version'})`))

/** Returns by how many minor releases this node's kubelet may be older than the API server. */
const allowedSkew = ({ version }: NodeVersion): number => (minorOf(version) < 25 ? 2 : 3)

/** Whether the upgrade takes an API server to a new minor release. */
export const raisesControlPlaneMinor = (members: readonly ClusterNode[], target: string): boolean =>
  members.some(({ type, node }) => type === 'control' && minorOf(node?.kubeletVersion) < minorOf(target))

const RULES: readonly ((question: Question) => Problem | undefined)[] = [
  function sameTargetAsBefore({ observed, target }) {
    const earlier = unfinishedUpgrade(observed)?.version
    const isSame = sameVersion(earlier, target, comparisonOf(observed.cluster))
    if (earlier === undefined || isSame || observed.operation.spec.allowNewTarget) return undefined
    const message = `the upgrade to ${earlier} is unfinished: resume it with that version, or abandon it with allowNewTarget (--allow-new-target)`
    return { reason: NodeReason.UpgradeUnfinished, message }
  },
  function fromAlertOnlyToResume({ observed, target }) {
    const { cluster, members } = observed
    if (stateOf(cluster) !== 'Alert') return undefined
    const isRecorded =
      unfinishedUpgrade(observed) !== undefined &&
      members.some((member) => isBehind(member, target) || !isServing(member))
    if (isRecorded || isPartlyUpgraded(members, target)) return undefined
    const message = `the cluster is Alert and has no upgrade to ${target} to resume: repair it first${describeAlert(observed)}`
    return { reason: NodeReason.StateRefused, message }
  },
  function allMachinesRun({ observed }) {
    const down = observed.members.filter((member) => !isRunning(member))
    if (down.length === 0) return undefined
    const message = `an upgrade needs all machines running: start ${named(down)} first`
    return { reason: NodeReason.StateRefused, message }
  },
  function versionsAreKnown({ nodes }) {
    const unknown = nodes.filter(({ version }) => parseVersion(version) === undefined)
    if (unknown.length === 0) return undefined
    return { reason: NodeReason.VersionRefused, message: `cannot read the kubelet version of ${withVersions(unknown)}` }
  },
  function noDowngrade({ observed, nodes, target }) {
    const newer = nodes.filter(({ version }) => compareToTarget(version, target, comparisonOf(observed.cluster)) > 0)
    if (newer.length === 0) return undefined
    return { reason: NodeReason.VersionRefused, message: `${target} would downgrade ${withVersions(newer)}` }
  },
  function noMinorIsSkipped({ nodes, target }) {
    const old = nodes.filter(({ isControl, version }) => isControl && minorOf(version) < minorOf(target) - 1)
    if (old.length === 0) return undefined
    const next = Math.min(...old.map(({ version }) => minorOf(version))) + 1
    const message = `${target} skips a minor version for ${withVersions(old)}: upgrade to 1.${next} first`
    return { reason: NodeReason.VersionSkew, message }
  },
  function noKubeletOvertakesAnApiServer({ nodes, upgrade, target }) {
    const server = { name: 'the API server', version: upgrade.serverVersion, isControl: true }
    const unmanaged = [...(nodes.some(({ isControl }) => isControl) ? [] : [server]), ...upgrade.ungroupedNodes]
    const old = unmanaged.filter(({ isControl, version }) => isControl && minorOf(version) < minorOf(target))
    if (old.length === 0) return undefined
    const message = `kubelets at ${target} would be newer than ${withVersions(old)}, which no node group covers: upgrade the control plane first`
    return { reason: NodeReason.VersionSkew, message }
  },
  function noKubeletOvertakesAnEmulatedVersion({ nodes, upgrade: { emulatedMinor }, target }) {
    const raisesMinor = nodes.some(({ version }) => minorOf(version) < minorOf(target))
    if (emulatedMinor === undefined || emulatedMinor >= minorOf(target) || !raisesMinor) return undefined
    const message = `kubelets at ${target} would be newer than the API server, which is set to emulate 1.${emulatedMinor}: first remove --emulated-version from the control plane, and under kubeadm also from the ConfigMap kubeadm-config`
    return { reason: NodeReason.VersionSkew, message }
  },
  function noKubeletFallsTooFarBehind({ observed, nodes, upgrade, target }) {
    if (!raisesControlPlaneMinor(observed.members, target)) return undefined
    const old = [...nodes, ...upgrade.ungroupedNodes].filter(
      (node) => parseVersion(node.version) !== undefined && minorOf(target) - minorOf(node.version) > allowedSkew(node),
    )
    if (old.length === 0) return undefined
    const message = `an API server at ${target} does not support the kubelet of ${withVersions(old)}: upgrade to the control plane's current version first`
    return { reason: NodeReason.VersionSkew, message }
  },
  function apiStaysAvailable({ observed: { members, operation }, target }) {
    const why = cannotLose('control', countByType(members))
    const isAffected = members.some((member) => member.type === 'control' && isBehind(member, target))
    if (why === undefined || !isAffected || operation.spec.allowApiDowntime) return undefined
    const message = `the upgrade would interrupt the API (${why}); accept that with allowApiDowntime (--allow-api-downtime)`
    return { reason: NodeReason.ApiDowntime, message }
  },
  function noRemovedApiIsUsed({ upgrade: { removedApiUses, removedApiError }, target }) {
    const override = 'skip this check with allowRemovedApis (--allow-removed-apis)'
    if (removedApiError !== undefined) {
      const message = `cannot check for removed APIs: ${removedApiError}; you can ${override}`
      return { reason: NodeReason.RemovedApis, message }
    }
    if (removedApiUses.length === 0) return undefined
    const message = `${target} no longer serves the API version of ${named(removedApiUses)}: apply them in a current version, or ${override}`
    return { reason: NodeReason.RemovedApis, message }
  },
]
