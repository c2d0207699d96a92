/** Checks whether the provider and the operation's spec allow a rotation (strategy Replace), and returns the reason if they do not. */

import type { NodesObserved } from '../model.ts'
import { isBehind, parseVersion } from '../state/version.ts'

export function replaceRefusal({
  operation: { spec },
  cluster,
  capabilities,
  members,
}: NodesObserved): string | undefined {
  if (!capabilities.replace)
    return `provider ${cluster.spec.provider.type} cannot create and terminate machines, which strategy Replace needs`
  if (spec.restart !== undefined)
    return 'restart cannot be combined with strategy Replace: use createdBefore to replace every node'
  const { version } = spec
  if (version === undefined) return undefined
  if (parseVersion(version) === undefined)
    return `${JSON.stringify(version)} is not a Kubernetes version such as v1.31.2`
  const control = members.find((member) => member.type === 'control' && isBehind(member, version))
  return control && `control node ${control.name} runs a version older than ${version}: upgrade the control plane first`
}
