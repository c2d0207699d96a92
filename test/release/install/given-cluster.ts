/** How the guide's commands change on the cluster of KOBE_TEST_CLUSTER, which others may be using. */

import { randomInt } from 'node:crypto'
import { GIVEN_CLUSTER } from '../../../scripts/cluster/clusters.ts'
import { NAMESPACE, ownName } from '../../support/harness/given-cluster.ts'
import { onTestedKubernetes } from '../../support/harness/tested-version.ts'

export const MEMBERS = ownName('kobe-members')
export const CLIENTS = ownName('default')

/**
 * This machine may reach only node ports, so there a node plays the load balancer, and the Service has the same port as the node.
 * Kubernetes assigns the ports of this band last.
 */
export const PORT = GIVEN_CLUSTER ? randomInt(30_000, 30_085) : 443

/** Gives a script the namespaces of the test, and keeps it from owning or deleting the CRDs. */
export function onThisCluster(script: string): string {
  // Nothing enforces NetworkPolicies in a test cluster.
  const accepting = onTestedKubernetes(script).replace('--set vkobe.enabled=true', '$&,vkobe.allowUnisolated=true')
  if (!GIVEN_CLUSTER) return accepting
  return accepting
    .replaceAll('kobe-system', NAMESPACE)
    .replace(/(?<!-)kobe-members/g, MEMBERS)
    .replace(/(?<=-n |namespace: |\{)default\b/g, CLIENTS)
    .replace('helm install kobe deploy/chart', `$& --set crds.enabled=false,members.namespace=${MEMBERS}`)
    .replace('service.type=LoadBalancer', `$&,service.port=${PORT},service.nodePort=${PORT}`)
    .replace(/^kubectl delete -k deploy\/crds\n/m, '')
}
