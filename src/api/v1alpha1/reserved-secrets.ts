/**
 * Identifies the Secrets that hold Kobe's own credentials. No ManagedCluster may refer to such a Secret, regardless of
 * who wrote the ManagedCluster.
 */
import type { Secret } from '../builtin/core.ts'
import { CLUSTER_NAME_LABEL } from '../cluster-api.ts'
import type { AccessPolicy } from './access-policy.ts'
import { Label, OPERATOR_NAME } from './labels.ts'

/** The Secret with the token for the metrics endpoint. A scrape sends the value of its key `token`. */
export const METRICS_SECRET = 'kobe-metrics'

const OPERATOR_SECRETS = ['kobe-ca', 'kobe-ingress-tls', 'kobe-admin', 'kobe-local-admin', METRICS_SECRET]
/** The type of Helm's release Secrets. They are reserved because they contain the values that a chart was installed with. */
const HELM_RELEASE = 'helm.sh/release.v1'

/** Returns the name of the Secret for the credentials that were uploaded when a cluster was registered. `suffix` is six hex digits. */
export const uploadSecretName = (cluster: string, suffix: string): string => `${cluster}-kubeconfig-${suffix}`

const isMadeByOperator = ({ metadata }: Secret): boolean => metadata.labels?.[Label.managedBy] === OPERATOR_NAME

/**
 * Reports whether the Secret is labelled as part of a pool member's Cluster API cluster. Such Secrets hold the member's
 * kubeconfig and CA keys.
 */
const isOfCapiMember = ({ metadata }: Secret): boolean =>
  /^pool-.+-\d+-capi$/.test(metadata.labels?.[CLUSTER_NAME_LABEL] ?? '')

/**
 * Reports whether the Secret holds the credentials that were uploaded for this ManagedCluster. It checks the name
 * instead of the owner reference, which can be set only after the ManagedCluster exists.
 */
export function isUploadOf(cluster: string, secret: Secret): boolean {
  const { name } = secret.metadata
  const suffix = /[0-9a-f]{6}$/.exec(name)?.[0]
  return isMadeByOperator(secret) && suffix !== undefined && name === uploadSecretName(cluster, suffix)
}

/**
 * Returns the owner of a Secret that the ManagedCluster named `cluster` may not use, such as "the operator". Returns
 * undefined if the Secret may be used.
 */
export function reservedFor(secret: Secret, cluster: string, policies: readonly AccessPolicy[]): string | undefined {
  const { name } = secret.metadata
  if (policies.some(({ spec: { auth } }) => auth.token?.secretRef === name || auth.cloudstack?.secretRef === name))
    return 'an AccessPolicy'
  if (isOfCapiMember(secret)) return 'a pool member'
  if (isUploadOf(cluster, secret)) return undefined
  const isOperators = isMadeByOperator(secret) || OPERATOR_SECRETS.includes(name) || secret.type === HELM_RELEASE
  return isOperators ? 'the operator' : undefined
}
