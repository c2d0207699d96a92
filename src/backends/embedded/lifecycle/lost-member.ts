/**
 * Reports the state of a member that has run before but whose files are gone. It is not recreated, because its users
 * would get an empty cluster for which their kubeconfig does not work.
 */
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { createGuestClient } from '../../../kube/client/kube-client.ts'
import { isKubeError } from '../../../kube/errors.ts'
import type { MemberProblem } from '../../backend.ts'

export async function lostMember(kubeconfig: string | undefined): Promise<MemberProblem> {
  // A member exits within seconds after its folder is deleted. A member that still answers therefore belongs to another
  // state folder, and must not lose its lease.
  if (kubeconfig !== undefined && (await isListening(kubeconfig))) {
    const message = 'it is running, but its files are not in the state folder of this operator; check --state-dir'
    return { state: 'Provisioning', reason: Reason.UnmanagedMember, message }
  }
  const message = 'its files are gone from the state folder; keep that folder on persistent storage'
  return { state: 'Failed', reason: Reason.DataLost, message }
}

async function isListening(kubeconfig: string): Promise<boolean> {
  const client = createGuestClient(kubeconfig, 2_000)
  try {
    await client.raw('GET', '/readyz')
    return true
  } catch (error) {
    return !isKubeError(error, 'Unreachable')
  } finally {
    client.close()
  }
}
