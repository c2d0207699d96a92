import { DEPLOYMENTS } from '../../../../api/builtin/apps.ts'
import { ENDPOINTS } from '../../../../api/builtin/core.ts'
import { getIfPresent } from '../../../../kube/get-if-present.ts'
import { DONE, waiting } from '../step-result.ts'
import { because, workloadTrouble } from '../workload-trouble.ts'
import { DEFAULT_NAMESPACE, type Gate } from './gate.ts'

/** The name that every distribution gives its DNS service, whatever program serves it. */
const DNS_SERVICE = 'kube-dns'

/** Passes when the DNS service has at least one ready address. */
export const dnsHealthy: Gate = async ({ client }, { namespace = DEFAULT_NAMESPACE }) => {
  const endpoints = await getIfPresent(client, ENDPOINTS, { name: DNS_SERVICE, namespace })
  if (endpoints === undefined) return waiting(`Endpoints ${namespace}/${DNS_SERVICE} does not exist`)
  const ready = (endpoints.subsets ?? []).reduce((sum, { addresses }) => sum + (addresses?.length ?? 0), 0)
  if (ready > 0) return DONE
  const server = await getIfPresent(client, DEPLOYMENTS, { name: 'coredns', namespace })
  const cause = server && (await workloadTrouble(client, server))
  return waiting(because(`Endpoints ${namespace}/${DNS_SERVICE} has 0 ready addresses, 1 is wanted`, cause))
}
