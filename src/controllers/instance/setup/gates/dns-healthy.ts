import { DEPLOYMENTS } from '../../../../api/builtin/apps.ts'
import { ENDPOINTS } from '../../../../api/builtin/core.ts'
import { getIfPresent } from '../../../../kube/get-if-present.ts'
import { DONE, waiting } from '../step-result.ts'
import { because, workloadTrouble } from '../workload-trouble.ts'
import { DEFAULT_NAMESPACE, type Gate } from './gate.ts'

/** The conventional name of a cluster's DNS service, whatever program serves it. */
const DNS_SERVICE = 'kube-dns'

/** Matches the error of an image pull whose DNS lookup got no answer, as worded by Go's resolver and by musl's. */
const UNANSWERED_LOOKUP = /lookup \S+( on \S+)?: (.*i\/o timeout|Try again)/
const ALLOW_DNS =
  "The member's nodes get no answer from their DNS server. In a k3s pool, allow port 53 of the host's resolver in spec.backend.k3s.allowEgress"

/** Passes when the DNS service has at least one ready address. */
export const dnsHealthy: Gate = async ({ client }, { namespace = DEFAULT_NAMESPACE }) => {
  const endpoints = await getIfPresent(client, ENDPOINTS, { name: DNS_SERVICE, namespace })
  if (endpoints === undefined) return waiting(`Endpoints ${namespace}/${DNS_SERVICE} does not exist`)
  const ready = (endpoints.subsets ?? []).reduce((sum, { addresses }) => sum + (addresses?.length ?? 0), 0)
  if (ready > 0) return DONE
  const server = await getIfPresent(client, DEPLOYMENTS, { name: 'coredns', namespace })
  const cause = server && (await workloadTrouble(client, server))
  const message = because(`Endpoints ${namespace}/${DNS_SERVICE} has 0 ready addresses, 1 is wanted`, cause)
  return waiting(UNANSWERED_LOOKUP.test(cause ?? '') ? `${message}. ${ALLOW_DNS}` : message)
}
