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

const refuse = (reason: NodeReason, message: string): Problem => ({ reason, message })

function unsupportedRequest({ operation, cluster, capabilities }: NodesObserved, target: string): Problem | undefined {
  if (parseVersion(target)?.major !== 1 || target.length > MAX_VERSION_LENGTH)
    return refuse(NodeReason.VersionRefused, `"${target}" is not a full Kubernetes version such as 1.34.2`)
  const alternative = 'to upgrade by replacing nodes, roll out a newer image with strategy Replace'
  if (operation.spec.strategy === 'Replace')
    return refuse(NodeReason.Unsupported, `an Upgrade works in place; ${alternative}`)
  if (capabilities.upgrade) return undefined
  const needs = cluster.spec.provider.type === 'reboot' ? ' without provider.reboot.upgrade' : ''
  const hint = capabilities.replace ? `; ${alternative}` : needs
  return refuse(
    NodeReason.Unsupported,
    `provider ${cluster.spec.provider.type} cannot upgrade machines in place${hint}`,
  )
}

const minorOf = (version: string | undefined): number => parseVersion(version)?.minor ?? 0

/** Returns a refusal unless `nodes` is empty. `describe` builds its message from a list of the nodes' names and versions. */
function refuseFor(
  nodes: readonly NodeVersion[],
  reason: NodeReason,
  describe: (names: string) => string,
): Problem | undefined {
  const names = named(nodes.map(({ name, version }) => `${name} (${version || 'no version'})`))
  return nodes.length === 0 ? undefined : refuse(reason, describe(names))
}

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
    return refuse(
      NodeReason.UpgradeUnfinished,
      `the upgrade to ${earlier} is unfinished: resume it with that version, or abandon it with allowNewTarget (--allow-new-target)`,
    )
  },
  function fromAlertOnlyToResume({ observed, target }) {
    const { cluster, members } = observed
    if (stateOf(cluster) !== 'Alert') return undefined
    const isRecorded =
      unfinishedUpgrade(observed) !== undefined &&
      members.some((member) => isBehind(member, target) || !isServing(member))
    if (isRecorded || isPartlyUpgraded(members, target)) return undefined
    return refuse(
      NodeReason.StateRefused,
      `the cluster is Alert and has no upgrade to ${target} to resume: repair it first${describeAlert(observed)}`,
    )
  },
  function allMachinesRun({ observed }) {
    const down = observed.members.filter((member) => !isRunning(member))
    if (down.length === 0) return undefined
    return refuse(NodeReason.StateRefused, `an upgrade needs all machines running: start ${named(down)} first`)
  },
  function versionsAreKnown({ nodes }) {
    const unknown = nodes.filter(({ version }) => parseVersion(version) === undefined)
    return refuseFor(unknown, NodeReason.VersionRefused, (names) => `cannot read the kubelet version of ${names}`)
  },
  function noDowngrade({ observed, nodes, target }) {
    const newer = nodes.filter(({ version }) => compareToTarget(version, target, comparisonOf(observed.cluster)) > 0)
    return refuseFor(newer, NodeReason.VersionRefused, (names) => `${target} would downgrade ${names}`)
  },
  function noMinorIsSkipped({ nodes, target }) {
    const old = nodes.filter(({ isControl, version }) => isControl && minorOf(version) < minorOf(target) - 1)
    const next = Math.min(...old.map(({ version }) => minorOf(version))) + 1
    return refuseFor(
      old,
      NodeReason.VersionSkew,
      (names) => `${target} skips a minor version for ${names}: upgrade to 1.${next} first`,
    )
  },
  function noKubeletOvertakesAnApiServer({ nodes, upgrade, target }) {
    const server = { name: 'the API server', version: upgrade.serverVersion, isControl: true }
    const unmanaged = [...(nodes.some(({ isControl }) => isControl) ? [] : [server]), ...upgrade.ungroupedNodes]
    const old = unmanaged.filter(({ isControl, version }) => isControl && minorOf(version) < minorOf(target))
    return refuseFor(
      old,
      NodeReason.VersionSkew,
      (names) =>
        `kubelets at ${target} would be newer than ${names}, which no node group covers: upgrade the control plane first`,
    )
  },
  function noKubeletFallsTooFarBehind({ observed, nodes, upgrade, target }) {
    if (!raisesControlPlaneMinor(observed.members, target)) return undefined
    const old = [...nodes, ...upgrade.ungroupedNodes].filter(
      (node) => parseVersion(node.version) !== undefined && minorOf(target) - minorOf(node.version) > allowedSkew(node),
    )
    return refuseFor(
      old,
      NodeReason.VersionSkew,
      (names) =>
        `an API server at ${target} does not support the kubelet of ${names}: upgrade to the control plane's current version first`,
    )
  },
  function apiStaysAvailable({ observed: { members, operation }, target }) {
    const why = cannotLose('control', countByType(members))
    const isAffected = members.some((member) => member.type === 'control' && isBehind(member, target))
    if (why === undefined || !isAffected || operation.spec.allowApiDowntime) return undefined
    return refuse(
      NodeReason.ApiDowntime,
      `the upgrade would interrupt the API (${why}); accept that with allowApiDowntime (--allow-api-downtime)`,
    )
  },
  function noRemovedApiIsUsed({ upgrade: { removedApiUses, removedApiError }, target }) {
    const override = 'skip this check with allowRemovedApis (--allow-removed-apis)'
    if (removedApiError !== undefined)
      return refuse(NodeReason.RemovedApis, `cannot check for removed APIs: ${removedApiError}; you can ${override}`)
    if (removedApiUses.length === 0) return undefined

    return refuse(
      NodeReason.RemovedApis,
      `${target} no longer serves the API version of ${named(removedApiUses)}: apply them in a current version, or ${override}`,
    )
  },
]
