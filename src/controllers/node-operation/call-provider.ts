/** Calls the provider method that carries out an action. */

import { assertNever } from '../../base/assert-never.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { ProviderAction } from '../../core/nodes/state/action.ts'
import type { ClusterTarget, Provider } from '../../providers/provider.ts'
import { ProviderError } from '../../providers/provider.ts'

export async function callProvider(
  provider: Provider,
  target: ClusterTarget,
  action: ProviderAction,
): Promise<unknown> {
  switch (action.kind) {
    case 'StopMachine':
      return await provider.stop(target, action.machineId)
    case 'StartMachine':
      return await provider.start(target, action.machineId)
    case 'RebootMachine':
      if (provider.reboot === undefined) throw unsupported(provider, 'restart machines in place')
      return await provider.reboot(target, action.machineId, action.bootId, action)
    case 'UpgradeCluster':
      return await provider.clusterUpgradeStep(target, action.machineId, action.version)
    case 'UpgradeMachine':
      return await provider.upgradeMachine(target, action.machineId, action.version)
    case 'ApplySettings':
      return await provider.applySettings(target, action.machineId, action.settings)
    case 'TerminateMachine':
      return await provider.terminate(
        target,
        action.machineId,
        omitUndefined({ shrinkTo: action.shrinkTo, createdSince: action.createdSince }),
      )
    case 'CreateMachine':
      return await provider.createMachines(target, [action.machine])
    case 'UpdateGroup':
      if (provider.updateGroup === undefined) throw unsupported(provider, 'update scaling groups')
      return await provider.updateGroup(target, action.group, action.update)
    case 'RemoveEtcdMember':
      if (provider.removeEtcdMember === undefined) throw unsupported(provider, 'remove etcd members')
      return await provider.removeEtcdMember(target, action.machineId, action.node)
    default:
      return assertNever(action)
  }
}

const unsupported = ({ type }: Provider, what: string): ProviderError =>
  new ProviderError('Refused', `provider ${type} cannot ${what}`)
