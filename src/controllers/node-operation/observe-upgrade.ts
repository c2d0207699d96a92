/**
 * Reads the data that decides whether an upgrade may start: the current versions, and the objects written through API
 * versions that the target version removes.
 */

import { PODS } from '../../api/builtin/pod.ts'
import { isControlNode } from '../../api/node-facts.ts'
import type { KubeObject } from '../../api/resource.ts'
import type { NodeOperationSpec } from '../../api/v1alpha1/node-operation.ts'
import { isRecord } from '../../base/is-record.ts'
import type { NodesObserved } from '../../core/nodes/model.ts'
import { parseVersion } from '../../core/nodes/state/version.ts'
import { KNOWN_MINORS, REMOVED_APIS, type RemovedApi, writerUsing } from '../../core/nodes/upgrade/removed-apis.ts'
import { raisesControlPlaneMinor } from '../../core/nodes/upgrade/upgrade-refusal.ts'
import type { UpgradeFacts } from '../../core/nodes/upgrade-facts.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { isKubeError } from '../../kube/errors.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'
import { listInPages } from '../../kube/list-in-pages.ts'
import { objectKey } from '../../kube/object-key.ts'
import type { ObservedCluster } from '../cluster/observe-cluster.ts'

export async function observeUpgrade(
  { session, facts }: ObservedCluster,
  { type, version = '', allowRemovedApis }: Partial<Pick<NodeOperationSpec, 'type' | 'version' | 'allowRemovedApis'>>,
): Promise<Pick<NodesObserved, 'upgrade' | 'upgradeError'>> {
  if (type !== 'Upgrade' || session === undefined) return {}
  const ungroupedNodes = facts.ungrouped.flatMap((name) => {
    const node = session.nodes.get(undefined, name)
    return node ? { name, version: node.status?.nodeInfo?.kubeletVersion, isControl: isControlNode(node) } : []
  })
  const isChecked = !allowRemovedApis && raisesControlPlaneMinor(facts.members, version)
  try {
    const server = await session.client.raw('GET', '/version')
    const { gitVersion = '', emulationMinor } = isRecord(server) ? server : {}
    const serverVersion = String(gitVersion)
    const emulated = Number.parseInt(String(emulationMinor), 10)
    const isEmulating = emulated < (parseVersion(serverVersion)?.minor ?? 0)
    const emulatedMinor = isEmulating ? emulated : await pinnedMinor(session.client)
    const uses = isChecked ? await findRemovedApiUses(session.client, version) : { removedApiUses: [] }
    return { upgrade: { serverVersion, emulatedMinor, ungroupedNodes, ...uses } }
  } catch (error) {
    if (isKubeError(error)) return { upgradeError: `the upgrade checks could not read the cluster: ${error.message}` }
    throw error
  }
}

/** `/version` does not show that a server is pinned to the version of its own program, so the flag is read from its static pod. */
async function pinnedMinor(client: KubeClient): Promise<number | undefined> {
  const { items } = await client.list(PODS, { namespace: 'kube-system', labelSelector: 'component=kube-apiserver' })
  const words = items.flatMap(({ spec }) =>
    spec.containers.flatMap(({ command = [], args = [] }) => [...command, ...args]),
  )
  const minors = words
    .join(' ')
    .matchAll(/--emulated-version[= ](?:\S*kube=)?v?1\.(\d+)/g)
    .map(([, minor]) => Number(minor))
    .toArray()
  return minors.length > 0 ? Math.min(...minors) : undefined
}

async function findRemovedApiUses(
  client: KubeClient,
  target: string,
): Promise<Pick<UpgradeFacts, 'removedApiUses' | 'removedApiError'>> {
  const minor = parseVersion(target)?.minor ?? 0
  const { first, last } = KNOWN_MINORS
  if (minor < first || minor > last)
    return { removedApiUses: [], removedApiError: `Kobe knows only the removals of 1.${first} to 1.${last}` }
  try {
    const uses = await Promise.all(REMOVED_APIS.filter((api) => api.minor === minor).map((api) => usesOf(client, api)))
    return { removedApiUses: uses.flat() }
  } catch (error) {
    if (!isKubeError(error, 'Forbidden')) throw error
    return { removedApiUses: [], removedApiError: `${error.message} (deploy/rbac/nodes.yaml grants this)` }
  }
}

async function usesOf(client: KubeClient, { group, version, plural }: RemovedApi): Promise<string[]> {
  const describe = (object: KubeObject): string[] => {
    const writer = writerUsing(object, `${group}/${version}`)
    return writer === undefined ? [] : [`${plural} ${objectKey(object)} (${group}/${version}, by ${writer})`]
  }
  // The stable API version is tried first, because a read through the deprecated one would itself appear as a use in
  // the cluster's metrics.
  for (const served of [version.replace(/beta\d+$/, ''), version]) {
    const type = { group, version: served, plural, kind: plural, namespaced: false }
    const uses = await ignoreNotFound(listInPages(client, type, describe))
    if (uses !== undefined) return uses.flat()
  }
  return []
}
