/** Defines the schema of `spec.backend` in a ClusterPool. */

import type { Static } from '@sinclair/typebox'
import {
  choice,
  count,
  defaulted,
  flag,
  list,
  name,
  notImplemented,
  object,
  optional,
  quantityMap,
  stringMap,
  text,
  withRules,
} from '../field.ts'
import { MAX_REAL_NODES } from '../kubernetes-versions.ts'
import { DECLARATION_PATTERNS } from '../simulation-report.ts'
import { CapiSchema } from './backend-capi.ts'
import { K3sSchema } from './backend-k3s.ts'
import { VkobeSchema } from './backend-vkobe.ts'

export const BACKEND_TYPES = ['k3s', 'k0s', 'capi', 'vkobe', 'vcluster', 'embedded'] as const
export type BackendType = (typeof BACKEND_TYPES)[number]

const DatastoreSchema = object('A PostgreSQL server on which each member gets a database and a role of its own.', {
  secretRef: name('Name of the Secret that holds the connection URL.'),
  secretKey: defaulted(name('Key of the connection URL in that Secret.'), 'connection-url'),
  caKey: optional(
    name(
      "Key of a CA certificate in that Secret. The operator and the members verify the server's certificate with it.",
    ),
  ),
  goldenTemplates: defaulted(
    notImplemented(flag('Copies each database from a template.'), 'every database starts empty'),
    false,
  ),
})

const VclusterSchema = object('vcluster: a virtual cluster installed by its Helm chart.', {
  chartVersion: optional(name('Helm chart version. Default: the one this operator was tested with.')),
  values: optional(text('Helm values as YAML text, merged over the values of the operator.')),
})

const EMBEDDED_ISOLATIONS = ['process', 'shared'] as const
const EMBEDDED_STORAGES = ['sqlite', 'memory'] as const

const EmbeddedSchema = object("Embedded: each member is a separate API server on the operator's machine.", {
  isolation: defaulted(
    choice(
      EMBEDDED_ISOLATIONS,
      '`process`: one process per member. `shared`: members share a process, each with its own store and CA.',
    ),
    'process',
  ),
  storage: defaulted(
    choice(
      EMBEDDED_STORAGES,
      'Where a member keeps its objects. `sqlite`: in a file that survives restarts. `memory`: in memory, so they are lost when the process ends.',
    ),
    'sqlite',
  ),
  workloads: optional(
    choice(
      ['none', 'simulated', 'containers'],
      '`simulated`: workloads come up on simulated nodes, and no container runs. `none`: workloads are only stored. `containers` (experimental): pods run in a privileged container; start Kobe with `--containers` or `--kubernetes`. Default: `none`, or `simulated` under `kobe up` or with `nodes`.',
    ),
  ),
  controlPlane: optional(
    choice(
      ['embedded', 'upstream'],
      "The control plane for `workloads: containers`. `upstream`: etcd and Kubernetes' own programs, at `cluster.version`. `embedded`: Kobe's API server, controllers and scheduler, which start sooner. When left out: `embedded`.",
    ),
  ),
  nodes: optional(
    count(
      `Number of nodes. Default: 1. With \`workloads: containers\`, the maximum is ${MAX_REAL_NODES}, and more than one node needs \`controlPlane: upstream\`. The first node is then a tainted control node.`,
      { minimum: 1, maximum: 100 },
    ),
  ),
  networkPolicies: optional(
    choice(
      ['enforce', 'ignore'],
      'With `workloads: containers`, `ignore` leaves NetworkPolicies to an engine that you install. Default: `enforce`.',
    ),
  ),
  ownerPermissions: optional(
    choice(
      ['ignore', 'enforce'],
      '`enforce`: members run the admission plugin OwnerReferencesPermissionEnforcement, as OpenShift does. Setting `ownerReferences` then needs extra permissions. Default: `ignore`.',
    ),
  ),
  nodeResources: optional(
    quantityMap(
      'The capacity of each simulated node, such as `cpu: 4` or `nvidia.com/gpu: 1`. Defaults: 256 CPUs, 1Ti of memory, 10Ti of ephemeral storage and 1000 pods.',
    ),
  ),
  nodeLabels: optional(stringMap('Further labels of each simulated node.')),
  strict: optional(
    flag(
      'If true, a simulated pod or claim stays stuck whenever it would on Kubernetes, for example on a missing Secret. By default, the pod starts and gets the Warning Event `WouldNotStart`.',
    ),
  ),
  assumePresent: optional(
    list(
      'Missing Secrets and ConfigMaps, such as `secret/shop-tls`, and unsafe sysctls that Kobe treats as present. A simulated pod that needs a listed item starts, and gets the Warning Event `AssumedPresent`.',
      text(
        '`secret/NAME` or `configmap/NAME` in any namespace, or `sysctl/NAME`. Other kinds, such as `service/NAME`, only excuse a broken reference. A `*` in the name matches any text.',
        {
          pattern: DECLARATION_PATTERNS.assumePresent,
          maxLength: 263,
        },
      ),
      { maxItems: 100 },
    ),
  ),
  assumeReady: optional(
    list(
      'Names of CRDs whose controller would run on a real cluster. Kobe sets the condition `Ready` and `observedGeneration` on objects of these kinds, so that `kubectl wait` succeeds.',
      text('The name of a CustomResourceDefinition.', { pattern: DECLARATION_PATTERNS.assumeReady, maxLength: 253 }),
      { maxItems: 100 },
    ),
  ),
  declaredOnly: optional(
    flag(
      'By default, Kobe treats a missing Secret or ConfigMap as present if a Helm hook or an operator might create it. Set this to true to accept only the objects that you declare, for example in `assumePresent`.',
    ),
  ),
  failOnReferences: optional(
    flag(
      'If true, a broken reference between objects fails the CI job that has leased a `strict` cluster. By default, the job only gets a `BrokenReference` warning.',
    ),
  ),
  unservedWebhooks: optional(
    choice(
      ['skip', 'fail'],
      "What happens to a call to a webhook whose pod is only simulated or missing. `skip`: Kobe skips the call and warns the client. `fail`: the call fails, and the webhook's `failurePolicy` applies. Default: `skip`, but with `strict`, calls to a missing pod fail.",
    ),
  ),
})

export const BackendSchema = withRules(
  object("The backend that creates the pool's clusters, and its settings.", {
    type: defaulted(
      choice(
        BACKEND_TYPES,
        'Backend type. `k0s` and `vcluster` are not implemented. Under `kobe up`, the default is `embedded`.',
      ),
      'k3s',
    ),
    datastore: optional(DatastoreSchema),
    k3s: optional(K3sSchema),
    capi: optional(CapiSchema),
    vkobe: optional(VkobeSchema),
    vcluster: optional(notImplemented(VclusterSchema, 'a pool of this type creates no members')),
    embedded: optional(EmbeddedSchema),
  }),
  [
    {
      rule: "self.type != 'capi' || has(self.capi)",
      message: 'backend.capi is required when type is capi: it names the ClusterClass or the objects to create',
      reason: 'FieldValueRequired',
      fieldPath: '.capi',
    },
    {
      rule: "!has(self.embedded) || !has(self.embedded.nodes) || !has(self.embedded.workloads) || self.embedded.workloads != 'none'",
      message: 'backend.embedded.nodes has no effect with workloads: none',
      reason: 'FieldValueForbidden',
      fieldPath: '.embedded.nodes',
    },
  ],
)

/** A pool's `spec.backend`, with its defaults filled in. */
export type Backend = Static<typeof BackendSchema>
