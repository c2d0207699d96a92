/** Defines the AccessPolicy kind, which grants callers of the HTTP API access to pools and managed clusters. */
import type { Static } from '@sinclair/typebox'
import {
  choice,
  count,
  defaulted,
  duration,
  flag,
  type Input,
  list,
  mapOf,
  name,
  notImplemented,
  object,
  optional,
  text,
  withRules,
} from '../field.ts'
import { kindSchema, type ObjectWithoutStatus } from '../kind.ts'
import type { DraftObject } from '../resource.ts'

const JWT_ALGORITHMS = ['RS256', 'RS384', 'RS512', 'ES256', 'ES384', 'PS256', 'PS384', 'PS512', 'EdDSA'] as const

const OidcSchema = object('JSON Web Tokens of an OpenID Connect issuer. Needs `audience` or `authorizedParties`.', {
  issuer: name('Issuer URL; must equal the `iss` claim. It must be https, except on loopback or with `jwksUrl`.'),
  jwksUrl: optional(
    name(
      "URL of the issuer's keys. Default: the URL in its discovery document, else `<issuer>/.well-known/jwks.json`.",
    ),
  ),
  certificateAuthority: optional(
    name("CA certificate, in PEM, with which Kobe verifies the issuer's https URLs. Default: the system's CAs."),
  ),
  audience: defaulted(list('Accepted values of the `aud` claim.', text('One audience.')), []),
  authorizedParties: defaulted(list('Accepted values of the `azp` claim.', text('One party.')), []),
  algorithms: defaulted(list('Accepted signature algorithms.', choice(JWT_ALGORITHMS, 'One algorithm.')), ['RS256']),
  clientId: optional(
    name(
      "ID of the public client with which `kobe login` and the web page log in. If several policies set `clientId`, only the first policy's is used.",
    ),
  ),
  scopes: optional(
    list(
      'The scopes that a login asks for. Default: `openid`, `profile`, `email` and `offline_access`.',
      name('One scope.'),
      { minItems: 1 },
    ),
  ),
  pageClientId: optional(
    name(
      'ID of a separate client for the web page, so that logging out of the page does not log out the CLI. List this ID in `audience` too. Default: `clientId`.',
    ),
  ),
  pageScopes: optional(
    list(
      'The scopes that the web page asks for. Default: `scopes`, without `offline_access` if the issuer is Keycloak.',
      name('One scope.'),
      { minItems: 1 },
    ),
  ),
})

const TokenSchema = object('One static token.', {
  secretRef: name('Name of the Secret that holds the token under the key `token`.'),
})

const SshSchema = object('Requests signed with an SSH key. Ed25519 only.', {
  authorizedKeys: list('Accepted public keys.', text('One key as in a `.pub` file, without options.')),
  revokedKeys: defaulted(
    list('Revoked keys; no policy accepts them.', text('One public key, or its `SHA256:` fingerprint.')),
    [],
  ),
  requireSignedBody: optional(
    flag(
      'If true, a request to create or extend a lease must sign its body. Kobe then refuses the older client `kobectl`, which signs no bodies. Other requests always need a signed body. Default: false.',
    ),
  ),
})

const ServiceAccountSchema = object('Tokens of one Kubernetes ServiceAccount.', {
  name: name('Name of the ServiceAccount.'),
  namespace: name('Namespace of the ServiceAccount.'),
  audience: defaulted(
    list('Accepted audiences of the token, as in `kubectl create token --audience kobe`.', text('One audience.'), {
      minItems: 1,
    }),
    ['kobe'],
  ),
})

const AuthSchema = object(
  'How requesters authenticate.',
  {
    oidc: optional(OidcSchema),
    token: optional(TokenSchema),
    ssh: optional(SshSchema),
    serviceAccount: optional(ServiceAccountSchema),
    cloudstack: optional(
      object(
        'Signed requests to the CloudStack-compatible `/client/api`. In `identity`, `{sub}` then stands for the name of the policy.',
        {
          secretRef: name('Name of the Secret with `api-key` and `secret-key`.'),
        },
      ),
    ),
  },
  { minProperties: 1 },
)

const SANDBOX_VERBS = ['lease', 'exec', 'logs', 'port-forward', 'release'] as const

const SandboxSchema = object('Permissions on sandbox pools.', {
  pools: list('Patterns of pool names.', name('`*`, `prefix*` or a name.'), { minItems: 1 }),
  verbs: list('Allowed verbs.', choice(SANDBOX_VERBS, 'One verb.'), { minItems: 1 }),
  maxTtl: duration('Maximum duration of a sandbox lease.'),
  maxConcurrentLeases: count('Maximum active sandbox leases per requester.'),
  resourceCeiling: object('Resource limits of one sandbox.', {
    maxCpu: name('CPU limit, such as `2`.'),
    maxMemory: name('Memory limit, such as `4Gi`.'),
  }),
})

export const CLUSTER_VERBS = ['view', 'create', 'set', 'rollout', 'power', 'destroy'] as const
export type ClusterVerb = (typeof CLUSTER_VERBS)[number]

const ClusterGrantSchema = object('Permissions on managed clusters.', {
  names: list('ManagedCluster name patterns.', name('`*`, `prefix*` or a name.'), { minItems: 1 }),
  verbs: list(
    'Allowed verbs. `view`: see the cluster, its nodes and operations, and preview a rollout; without it the cluster is hidden. `create`: register a cluster. `set`: change the desired node settings. `rollout`: freeze, unfreeze, and restart or replace nodes; with `set`, also scale, upgrade and override safety checks. `power`: start and stop the cluster. `destroy`: destroy or unregister it.',
    choice(CLUSTER_VERBS, 'One verb.'),
    { minItems: 1 },
  ),
})

export const UPGRADE_VERBS = ['pause', 'resume', 'restart', 'undo'] as const
export type UpgradeVerb = (typeof UPGRADE_VERBS)[number]

export const QUARANTINE_VERBS = ['view', 'retry', 'release'] as const
export type QuarantineVerb = (typeof QUARANTINE_VERBS)[number]

const LEASE_VERBS = ['view', 'extend', 'release', 'inspect'] as const
export type LeaseVerb = (typeof LEASE_VERBS)[number]

/**
 * A rule sets either `claims`, or `claim` and `value`. The CRD of an earlier release does not know `claims` and
 * requires the other two fields, so it rejects a rule with `claims` alone. If a rule could have all three, that CRD
 * would silently drop `claims`, and the rule would match more requesters than intended.
 */
const MatchSchema = withRules(
  object('Which requesters the rule is for: `claim` with `value`, or `claims`.', {
    claim: optional(name('Name of a claim; dots lead into nested claims.')),
    value: optional(text('Value the claim must have, or contain if it is a list.')),
    claims: optional(
      mapOf(
        'Accepted values by claim name. Every listed claim must match.',
        list('Accepted values.', text('One whole value.'), { minItems: 1 }),
        { minProperties: 1 },
      ),
    ),
  }),
  [
    {
      rule: 'has(self.claim) == has(self.value) && has(self.claim) != has(self.claims)',
      message: 'give either claim with value, or claims',
    },
    // The limit is 16 because a lease stores at most that many of its requester's claims (`MAX_CLAIMS`).
    { rule: '!has(self.claims) || size(self.claims) <= 16', message: 'give at most 16 claims' },
  ],
)

const RuleSchema = object('Permissions for the matching requesters.', {
  match: optional(MatchSchema),
  pools: list(
    'Patterns of pool names. A pool with `workloads: containers` must be named without a wildcard.',
    name('`*`, `prefix*` or a name.'),
  ),
  team: optional(
    name(
      "The team of the requester, in which `{claim}` stands for the value of that claim, as in `identity`. Teams take turns in a pool's queue, and each has the pool's `maxLeasedPerTeam`. Rules of several policies may name the same team. Default: each identity is a team of its own.",
    ),
  ),
  priority: optional(count("The queue priority of the requester's leases; higher goes first. Default: 50.")),
  maxTtl: duration('Maximum lease duration, including extensions.'),
  maxConcurrentLeases: count('Maximum active leases per requester.'),
  maxExtensions: defaulted(count('How many times a lease may be extended.'), 2),
  quarantine: optional(
    list(
      'Permissions on quarantined members of `pools`, whose deletion Kobe could not confirm. `view`: list them. `retry`: repeat the cleanup. `release`: remove the member anyway. `retry` and `release` also need `view`. Default: none.',
      choice(QUARANTINE_VERBS, 'One verb.'),
    ),
  ),
  leases: optional(
    list(
      "Permissions on other requesters' leases in `pools`. `view`: list them, and read their state, plan and explanation, with their CI job but without credentials or other metadata. `extend`: extend them, within this rule's `maxTtl` and `maxExtensions`. `release`: end them, or replace their token. `extend` and `release` also need `view`. `inspect`: download their diagnostics, and use a cluster that its holder has kept after a failure. Default: none.",
      choice(LEASE_VERBS, 'One verb.'),
    ),
  ),
  teamLeases: optional(
    list(
      "The permissions `view` and `release` of `leases`, but only on the leases of the requester's own `team`. `release` also needs `view`. Default: none.",
      choice(['view', 'release'], 'One verb.'),
    ),
  ),
  upgrades: optional(
    list(
      'The `kobe pool` commands that the requester may run on `pools`. Default: none.',
      choice(UPGRADE_VERBS, 'One verb.'),
    ),
  ),
  sandbox: optional(notImplemented(SandboxSchema, 'there are no sandbox pools, so this grants nothing')),
  clusters: optional(
    list(
      'Permissions on managed clusters. If several entries match a cluster, the verbs of all of them apply. Default: none.',
      ClusterGrantSchema,
    ),
  ),
})

const AccessPolicySpecSchema = object('The policy.', {
  auth: AuthSchema,
  identity: defaulted(
    name(
      "Template for a requester's identity, in which `{claim}` stands for the value of that claim. For a static token, `{sub}` is the policy's name. A ServiceAccount also offers `{namespace}`, `{name}` and `{uid}`. An SSH key offers `{fingerprint}` (same as `{sub}`) and `{comment}`.",
    ),
    '{sub}',
  ),
  rules: list('The first matching rule applies. A rule without `match` matches everyone.', RuleSchema),
})

export const AccessPolicySchema = kindSchema(
  'Who may lease from which pools, for how long, and how many at a time.',
  AccessPolicySpecSchema,
)

export type AccessPolicySpec = Static<typeof AccessPolicySpecSchema>
export type AccessRule = Static<typeof RuleSchema>
export type OidcAuth = Static<typeof OidcSchema>
export type SshAuth = Static<typeof SshSchema>
export type ServiceAccountAuth = Static<typeof ServiceAccountSchema>
export interface AccessPolicy extends ObjectWithoutStatus<typeof AccessPolicySpecSchema> {}

/** An AccessPolicy as it is written in a manifest, where fields with a default may be left out. */
export interface AccessPolicyInput extends DraftObject {
  spec: Input<typeof AccessPolicySpecSchema>
}
