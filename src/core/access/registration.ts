/**
 * Decides which authority a caller needs for each field of a request to register a cluster. The caller chooses the
 * cluster's name, so permission to register certain names must not give access to the operator's credentials or
 * network.
 *
 * IMPORTANT: every request field that refers to a Secret, an address or a program needs an entry in `DECISIONS`. A test
 * checks this against the schemas.
 */
import type { AccessRule } from '../../api/v1alpha1/access-policy.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { isRecord } from '../../base/is-record.ts'
import { isAdministrator, mayOnCluster } from './rule.ts'

/**
 * The authority that a field requires. `create` is the verb that every registration needs. `operate` also requires the
 * verbs `rollout` and `set` on that cluster. `administrator` requires `create` and `rollout` on all clusters.
 */
export type Authority = 'create' | 'operate' | 'administrator'

export interface Decision {
  readonly needs: Authority
  /** The reason why the field needs this authority, worded to follow the field's name in a sentence. */
  readonly because: string
  /** The value is a reference to a Secret in Kobe's namespace. */
  readonly isSecretRef?: true
  /** Reports whether the decision applies to this value of the field. If absent, the decision applies to every value. */
  readonly appliesTo?: (value: unknown, cluster: string) => boolean
}

const own = (because: string): Decision => ({ needs: 'create', because })
const administrator = (because: string): Decision => ({ needs: 'administrator', because })

const ADDRESS = administrator("is called from the operator's network")
const SECRET: Decision = { ...administrator("reads a Secret in Kobe's namespace"), isSecretRef: true }
const ROOT = administrator('runs as root on every node')
const OWN_SECRET = own("names a Secret in the caller's own cluster")
const UPLOAD = own('is supplied by the caller')
const API_SERVER = own("gets only Kubernetes requests over TLS, with the caller's own credentials")

/**
 * Returns the name of the host ConfigMap that stores a cluster's simulated machines. Permission to register the cluster
 * covers no other ConfigMap.
 */
export const ownMachines = (cluster: string): string => `${cluster}-machines`

/**
 * The decision for each field, keyed by its path in the body of `POST /v1/clusters`. The paths treat `kubeconfig` as a
 * parsed object, and `[]` stands for every item of a list.
 */
export const DECISIONS: Readonly<Record<string, Decision>> = {
  'provider.type': {
    ...administrator("selects a provider that acts with the operator's access"),
    appliesTo: (type) => type !== 'reboot' && type !== 'simulated',
  },
  kubeconfig: UPLOAD,
  'kubeconfig.clusters[].cluster.server': API_SERVER,
  'kubeconfig.clusters[].cluster.proxy-url': ADDRESS,
  endpoints: API_SERVER,
  kubeconfigSecret: SECRET,
  inCluster: { ...administrator("uses the operator's access to the host cluster"), appliesTo: (on) => on === true },
  'provider.reboot.imagePullSecret': OWN_SECRET,
  'provider.reboot.upgrade.image': ROOT,
  'provider.reboot.upgrade.secrets': OWN_SECRET,
  'hooks[].image': ROOT,
  'hooks[].secrets': OWN_SECRET,
  'hooks[].imagePullSecret': OWN_SECRET,
  'provider.simulated.configMap': {
    ...administrator("is a ConfigMap in Kobe's namespace other than <cluster>-machines"),
    appliesTo: (name, cluster) => name !== ownMachines(cluster),
  },
  'provider.clusterApi': administrator("names Machines that are drained and deleted with the operator's access"),
  webhookSecret: UPLOAD,
  webhookCa: UPLOAD,
  'provider.webhook.url': ADDRESS,
  'provider.webhook.secretRef': SECRET,
  'provider.webhook.caSecretRef': SECRET,
  'provider.cloudstack.url': ADDRESS,
  'provider.cloudstack.secretRef': SECRET,
  'provider.cloudstack.caSecretRef': SECRET,
  'provider.cloudstack.etcdSecretRef': SECRET,
  'provider.cloudstack.ssh.secretRef': SECRET,
  'provider.cloudstack.newMachines.userDataSecretRef': SECRET,
  'provider.awsAutoScaling.endpoint': ADDRESS,
  'provider.awsAutoScaling.credentialsSecretRef': SECRET,
  'provider.awsAutoScaling.etcdSecretRef': SECRET,
  'healthChecks[].http.url': ADDRESS,
  'healthChecks[].http.bearerTokenSecretRef': SECRET,
  'healthChecks[].http.caSecretRef': SECRET,
  'healthChecks[].prometheus.url': ADDRESS,
  'healthChecks[].prometheus.bearerTokenSecretRef': SECRET,
  'healthChecks[].prometheus.caSecretRef': SECRET,
  'healthChecks[].job.template': own("runs in the registered cluster, with that cluster's kubeconfig"),
  'healthChecks[].cel.expression': administrator('runs in the operator, which waits for it'),
  'notifications[].url': ADDRESS,
  'notifications[].urlSecretRef': SECRET,
  'notifications[].routingKeySecretRef': SECRET,
  'notifications[].signingSecretRef': SECRET,
  'notifications[].caSecretRef': SECRET,
  'policy.mode': { needs: 'operate', because: 'starts operations', appliesTo: (mode) => mode === 'Automatic' },
  labels: {
    ...administrator(`puts the cluster in a fleet (${Label.fleet}), where it can hold up the others`),
    appliesTo: (labels) => isRecord(labels) && Label.fleet in labels,
  },
}

/**
 * A field of a registration request, such as `healthChecks[0].http.url`, with its value and the authority that a caller
 * needs to set it.
 */
export interface DecidedField extends Decision {
  readonly field: string
  readonly value: unknown
}

/** Returns the fields of the request to which a decision applies. The request does not have to be valid. */
export function decidedFields(request: { readonly name: string }): DecidedField[] {
  return Object.entries(DECISIONS).flatMap(([path, decision]) =>
    valuesAt(path.split('.'), '', request)
      .filter(({ value }) => decision.appliesTo?.(value, request.name) ?? true)
      .map((found) => ({ ...decision, ...found })),
  )
}

export function hasAuthority(rule: AccessRule, needs: Authority, cluster: string): boolean {
  if (needs === 'administrator') return isAdministrator(rule)
  const verbs = needs === 'operate' ? (['create', 'rollout', 'set'] as const) : (['create'] as const)
  return verbs.every((verb) => mayOnCluster(rule, verb, cluster))
}

function valuesAt(path: readonly string[], field: string, value: unknown): { field: string; value: unknown }[] {
  const [step, ...rest] = path
  if (value === undefined || value === null || value === '') return []
  if (step === undefined) return [{ field, value }]
  const key = step.replace('[]', '')
  const child = isRecord(value) ? value[key] : undefined
  const below = field === '' ? key : `${field}.${key}`
  if (key === step) return valuesAt(rest, below, child)
  return Array.isArray(child) ? child.flatMap((item, index) => valuesAt(rest, `${below}[${index}]`, item)) : []
}
