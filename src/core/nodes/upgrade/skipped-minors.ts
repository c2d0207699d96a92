/**
 * Warns of workers that an upgrade takes across several minor versions. The upgrade is not refused, because such
 * workers would then have no way to catch up.
 */
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { Note } from '../../plan.ts'
import type { NodesObserved } from '../model.ts'
import { named } from '../state/problem.ts'
import { note } from '../state/step.ts'
import { parseVersion } from '../state/version.ts'

export function skippedMinorNotes({ operation: { spec }, members }: NodesObserved): Note[] {
  const target = spec.type === 'Upgrade' ? parseVersion(spec.version) : undefined
  if (target === undefined) return []
  const behind = members
    .filter(
      ({ type, node }) => type === 'worker' && (parseVersion(node?.kubeletVersion) ?? target).minor < target.minor - 1,
    )
    .map(({ name, node }) => `${name} (${node?.kubeletVersion})`)
  const message = `${spec.version} skips a minor version for ${named(behind)}, which kubeadm does not support: under kubeadm, replace such nodes first`
  return behind.length === 0 ? [] : [note(NodeReason.VersionSkew, message, 'Warning')]
}
