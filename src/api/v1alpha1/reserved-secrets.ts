/** The Secrets that hold Kobe's own credentials. No ManagedCluster may use one, whoever wrote it. */
import type { Secret } from '../builtin/core.ts'
import { CLUSTER_NAME_LABEL } from '../cluster-api.ts'
import type { AccessPolicy } from './access-policy.ts'
import { Label, OPERATOR_NAME } from './labels.ts'

/** With `--metrics-auth`, a scrape must send the value of its key `token`. */
export const METRICS_SECRET = 'kobe-metrics'

const OPERATOR_SECRETS = ['kobe-ca', 'kobe-ingress-tls', 'kobe-admin', 'kobe-local-admin', METRICS_SECRET]
/** It holds the values of the chart. */
const HELM_RELEASE = 'helm.sh/release.v1'

/** The Secret for the credentials that are uploaded with a cluster. `suffix` is six hex digits. */
export const uploadSecretName = (cluster: string, suffix: string): string => `${cluster}-kubeconfig-${suffix}`

const isMadeByOperator = ({ metadata }: Secret): boolean => metadata.labels?.[Label.managedBy] === OPERATOR_NAME

/** Cluster API keeps the kubeconfig and the CA keys of a pool's member beside its Cluster. */
const isOfCapiMember = ({ metadata }: Secret): boolean =>
  /^pool-.+-\d+-capi$/.test(metadata.labels?.[CLUSTER_NAME_LABEL] ?? '')

/** The name decides, because the owner reference is set only after the cluster exists. */
export function isUploadOf(cluster: string, secret: Secret): boolean {
  const { name } = secret.metadata
  const suffix = /[0-9a-f]{6}$/.exec(name)?.[0]
  return isMadeByOperator(secret) && suffix !== undefined && name === uploadSecretName(cluster, suffix)
}

/** Returns whom the Secret belongs to, if the cluster may not use it. */
export function reservedFor(secret: Secret, cluster: string, policies: readonly AccessPolicy[]): string | undefined {
  const { name } = secret.metadata
  if (policies.some(({ spec: { auth } }) => auth.token?.secretRef === name || auth.cloudstack?.secretRef === name))
    return 'an AccessPolicy'
  if (isOfCapiMember(secret)) return 'a pool member'
  if (isUploadOf(cluster, secret)) return undefined
  const isOperators = isMadeByOperator(secret) || OPERATOR_SECRETS.includes(name) || secret.type === HELM_RELEASE
  return isOperators ? 'the operator' : undefined
}
