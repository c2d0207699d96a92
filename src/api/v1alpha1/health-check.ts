/**
 * Defines the health checks of a ManagedCluster, which decide whether a node operation may continue. A check without
 * data does not count as passing.
 */

import { type Static, Type } from '@sinclair/typebox'
import {
  anyObject,
  choice,
  count,
  DNS_LABEL,
  defaulted,
  duration,
  flag,
  keyedList,
  list,
  name,
  object,
  optional,
  stringMap,
  text,
  timestamp,
  withRules,
} from '../field.ts'

const HEALTH_CHECK_TYPES = [
  'nodesReady',
  'machinesRunning',
  'controlPlane',
  'etcdQuorum',
  'workloads',
  'pdbHeadroom',
  'http',
  'prometheus',
  'job',
  'cel',
] as const

/** These check types need a block with the same name as the type. */
const PLUG_INS = ['http', 'prometheus', 'job', 'cel'] as const

/** The ways in which a Prometheus check can compare its result with a threshold. */
export const COMPARISONS = ['Below', 'AtMost', 'AtLeast', 'Above'] as const
export type Comparison = (typeof COMPARISONS)[number]

/** The pattern of an http or https URL. It rejects a user name and password, because URLs appear in messages. */
const WEB_URL = '^https?://[^/?#@\\s]+([/?][^\\s]*)?$'

export const url = (description: string) => name(description, { maxLength: 2048, pattern: WEB_URL })

export const secretKey = (description: string, key: string) =>
  object(description, {
    name: name('Name of the Secret, in the namespace of the ManagedCluster.', { maxLength: 253 }),
    key: defaulted(name('Key in the Secret.', { maxLength: 253 }), key),
  })

/** The rule that requires an https URL for a check with a bearer token, so that the token is never sent unencrypted. */
const TOKEN_NEEDS_TLS = {
  rule: "!has(self.bearerTokenSecretRef) || self.url.startsWith('https://')",
  message: 'a bearer token is only sent over https',
  reason: 'FieldValueForbidden' as const,
  fieldPath: '.bearerTokenSecretRef',
}

/** Returns the fields for the bearer token and the CA, which `http` and `prometheus` checks share. */
const access = () => ({
  bearerTokenSecretRef: optional(secretKey('Secret that holds the bearer token to send; https only.', 'token')),
  caSecretRef: optional(
    secretKey('Secret that holds the CA certificates to trust, in PEM. Default: the system trust store.', 'ca.crt'),
  ),
})

const HttpSchema = withRules(
  object('An HTTP check. Redirects are not followed.', {
    url: url('An http or https URL, without credentials.'),
    status: defaulted(count('Expected status code.', { minimum: 100, maximum: 599 }), 200),
    ...access(),
  }),
  [TOKEN_NEEDS_TLS],
)

const PrometheusSchema = withRules(
  object("Compares a query's result with a threshold. The check fails if the result is empty, NaN or several values.", {
    url: url('URL of the Prometheus server, without `/api/v1/query`.'),
    query: name('PromQL that returns one number.', { maxLength: 4096 }),
    is: choice(COMPARISONS, 'How the result must compare with `value`.'),
    value: Type.Number({ description: 'The threshold.', format: 'double' }),
    ...access(),
  }),
  [TOKEN_NEEDS_TLS],
)

const JobSchema = object(
  'A Job that must succeed. It runs repeatedly in the cluster during a rollout, and is deleted when it finishes.',
  {
    namespace: defaulted(
      name('Namespace of the Job in the managed cluster.', { pattern: DNS_LABEL, maxLength: 63 }),
      'default',
    ),
    template: anyObject("The Job's spec. Defaults: no retries and restartPolicy Never. Its deadline is `timeout`."),
    every: defaulted(duration('Minimum interval between Job starts.'), '60s'),
  },
)

export const WORKLOAD_SELECTOR = {
  namespaces: optional(
    list('Namespaces of the workloads.', name('Name of a namespace.', { maxLength: 63 }), {
      minItems: 1,
      maxItems: 64,
    }),
  ),
  matchLabels: optional(stringMap('Labels that the workloads must have.')),
}

const WorkloadsSchema = object('The workloads and pods to check. Default: all.', {
  ...WORKLOAD_SELECTOR,
  tolerateUnavailable: optional(
    flag(
      'Whether the check ignores workloads that were already unavailable when the operation began. Default: true, or false if you set `namespaces` or `matchLabels`.',
    ),
  ),
})

const HealthCheckSchema = withRules(
  object('One check.', {
    name: name('Name of the check, for messages.', { pattern: DNS_LABEL, maxLength: 63 }),
    type: choice(
      HEALTH_CHECK_TYPES,
      'What is checked; `http`, `prometheus`, `job` and `cel` are configured in the field of the same name.',
    ),
    timeout: optional(
      duration('Timeout of one attempt, after which it counts as unhealthy. Default: 10s, or 300s for a job.'),
    ),
    role: optional(
      choice(
        ['Service', 'Recovery'] as const,
        'Use `Service` for a check that should never fail, such as an error rate. A `Service` check must keep passing for `pace.soakTime` after pods move to an updated node. Use `Recovery` for a check that may fail while a node is down but must pass between batches, such as storage health.',
      ),
    ),
    recoveryTimeout: optional(duration('How long an operation waits for a `Recovery` check to pass. Default: 1h.')),
    workloads: optional(WorkloadsSchema),
    http: optional(HttpSchema),
    prometheus: optional(PrometheusSchema),
    job: optional(JobSchema),
    cel: optional(
      object('An expression over the cluster that has to be true.', {
        expression: name(
          'A CEL expression over `nodes`, `pods`, `daemonSets` and `budgets` (lists of the objects), `machines`, and `groups` (each with `name`, `type` and the counts `nodes` and `ready`). Numeric fields are doubles, so arithmetic on them needs a decimal point: `groups[0].ready + 1.0` works, and `+ 1` is an error. Evaluation stops after 250 ms.',
          { maxLength: 4096 },
        ),
      }),
    ),
  }),
  [
    ...PLUG_INS.map((type) => ({
      rule: `(self.type == '${type}') == has(self.${type})`,
      message: `a check of type ${type} has a block ${type}, and no other check has one`,
      reason: 'FieldValueInvalid' as const,
      fieldPath: `.${type}`,
    })),
    {
      rule: "!has(self.workloads) || self.type == 'workloads'",
      message: 'workloads is only for a check of type workloads',
      reason: 'FieldValueForbidden' as const,
      fieldPath: '.workloads',
    },
    {
      rule: "!has(self.recoveryTimeout) || (has(self.role) && self.role == 'Recovery')",
      message: 'recoveryTimeout is only for a check with the role Recovery',
      reason: 'FieldValueForbidden' as const,
      fieldPath: '.recoveryTimeout',
    },
  ],
)

export const HealthChecksSchema = keyedList(
  'Checks in addition to the built-in ones (other nodes Ready, machines running, etcd quorum, API available). By default, each check must pass before Kobe starts a batch of nodes, and again before each step that leads to taking a node down.',
  HealthCheckSchema,
  ['name'],
  { maxItems: 32 },
)

export const HealthCheckStatusSchema = object('The last result of one check.', {
  name: name('Name of the check.', { maxLength: 63 }),
  result: choice(
    ['Passing', 'Failing', 'Unknown'] as const,
    "The check's result, or `Unknown` if it has no recent one.",
  ),
  message: optional(text('Why the check is not passing.', { maxLength: 512 })),
  since: timestamp("When `result` last changed. A change of the operator's leader resets this time."),
  specHash: name("Hash of the check's spec, so that Kobe can ignore the result after you edit the check.", {
    maxLength: 16,
  }),
})

export type HealthCheckStatus = Static<typeof HealthCheckStatusSchema>
export type NodeHealthCheck = Static<typeof HealthCheckSchema>
export type HttpAccess = Pick<NonNullable<NodeHealthCheck['http']>, 'bearerTokenSecretRef' | 'caSecretRef'>
