/** Reports properties of the host cluster that affect pool members, such as its network plugin, even if no pool exists yet. */
import { orOk, type Verdict } from './finding.ts'

export interface HostSurvey {
  readonly cilium: boolean
  readonly openShift: boolean
  readonly amazonVpcCni: boolean
  /**
   * The IP address of a host pod that lies outside the private ranges. Members' network policies treat such an address
   * as public and do not block it.
   */
  readonly publicPod?: string | undefined
  /** The CPU architectures of the host's Linux nodes. The list is empty if Kobe may not list nodes. */
  readonly architectures: readonly string[]
}

const note = (message: string, fix: string): Verdict => ({ result: 'note', message, fix })

export function judgeHost({ cilium, openShift, amazonVpcCni, publicPod, architectures }: HostSurvey): Verdict[] {
  const notes = [
    amazonVpcCni &&
      note(
        'it has the Amazon VPC CNI, which enforces the network policies of members only if that is switched on',
        "set enableNetworkPolicy in the add-on; to allow a Service in allowEgress, name its namespace, not its pods' range",
      ),
    cilium &&
      note(
        'it has Cilium, where a range matches neither pods nor nodes. Each vkobe member gets a CiliumNetworkPolicy for the API server',
        'to allow pods of the host in allowEgress, name their namespace',
      ),
    openShift &&
      note(
        "it is OpenShift, which assigns the users of vkobe members and of Velero. It refuses k3s members, and guests' pods that name a user",
        'for k3s pools, let the ServiceAccount default of their namespace use the SecurityContextConstraints privileged',
      ),
    publicPod !== undefined &&
      note(
        `its pods have addresses such as ${publicPod}, which count as public, so members and their guests can reach them`,
        'list the ranges of its pods and nodes in blockEgress of each k3s and vkobe pool',
      ),
    architectures.length > 1 &&
      note(
        `its nodes have the architectures ${architectures.join(' and ')}, and vkobe members run Kobe's image`,
        "build that image for all of them, or set kubernetes.io/arch in the chart's nodeSelector",
      ),
  ].filter((one) => one !== false)
  return orOk(notes, 'nothing was found that members must mind')
}
