/** `spec.backend` of a pool. */
import type { Static } from '@sinclair/typebox'
import {
  anyObject,
  choice,
  count,
  defaulted,
  flag,
  list,
  name,
  notImplemented,
  object,
  optional,
  text,
  withRules,
} from '../field.ts'
import { K3sSchema } from './backend-k3s.ts'

export const BACKEND_TYPES = ['k3s', 'k0s', 'capi', 'vkobe', 'vcluster', 'embedded'] as const
export type BackendType = (typeof BACKEND_TYPES)[number]

const PORT = { minimum: 1, maximum: 65_535 }
const SYNCERS = ['pods', 'services', 'configmaps', 'secrets', 'endpoints', 'ingresses']
const CONTROLLERS = [
  'deployment',
  'replicaset',
  'statefulset',
  'daemonset',
  'job',
  'cronjob',
  'namespace',
  'serviceaccount',
  'garbagecollector',
]

const DatastoreSchema = object('A PostgreSQL server on which each member gets a database and a role of its own.', {
  secretRef: name('Name of the Secret that holds the connection URL.'),
  secretKey: defaulted(name('Key of the connection URL in that Secret.'), 'connection-url'),
  goldenTemplates: defaulted(
    notImplemented(flag('Copies each database from a template.'), 'every database starts empty'),
    false,
  ),
})

const CapiSchema = object('Cluster API: which infrastructure object is created for a member.', {
  infrastructureApiVersion: name(
    'apiVersion of the infrastructure object, such as `infrastructure.cluster.x-k8s.io/v1beta1`.',
  ),
  infrastructureKind: name('Kind of the infrastructure object, such as `DockerCluster`.'),
  infrastructurePlural: optional(name('Plural resource name of that kind; derived from the kind when left out.')),
  infrastructureSpec: optional(anyObject('The `spec` of the infrastructure object, as its provider defines it.')),
})

const VkobeSchema = object('vkobe: a virtual control plane whose workload runs on the host cluster.', {
  dataStoreRef: object('The KobeStore that keeps the state of the member.', { name: name('Name of the KobeStore.') }),
  version: defaulted(name('Kubernetes version of the control plane images.'), '1.32'),
  syncers: defaulted(list('Kinds that are copied to the host cluster.', text('Plural name of a kind.')), SYNCERS),
  proxyPort: defaulted(count('Port of the API proxy.', PORT), 8443),
  metricsPort: defaulted(count('Port of the metrics endpoint.', PORT), 9090),
  kcm: optional(
    object('The controller manager of the member.', {
      controllers: defaulted(list('Controllers that run.', text('Name of a controller.')), CONTROLLERS),
    }),
  ),
})

const VclusterSchema = object('vcluster: a virtual cluster installed by its Helm chart.', {
  chartVersion: optional(name('Helm chart version. Default: the one this operator was tested with.')),
  values: optional(text('Helm values as YAML text, merged over the values of the operator.')),
})

const EMBEDDED_ISOLATIONS = ['process', 'shared'] as const
const EMBEDDED_STORAGES = ['sqlite', 'memory'] as const

const EmbeddedSchema = object(
  'Embedded: each member is an API server of its own beside the operator, without containers.',
  {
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
        '`sqlite`: a file that survives restarts. `memory`: nothing is written; state ends with the process.',
      ),
      'sqlite',
    ),
    workloads: optional(
      choice(
        ['none', 'simulated'],
        '`simulated`: workloads come up on simulated nodes, and no container runs. `none`: nothing acts on them. When left out: `simulated` under `kobe up` or when `nodes` is set, otherwise `none`.',
      ),
    ),
    nodes: optional(count('Number of simulated nodes; 1 when left out.', { minimum: 1, maximum: 100 })),
  },
)

export const BackendSchema = withRules(
  object("The backend that creates the pool's clusters, and its settings.", {
    type: defaulted(
      choice(
        BACKEND_TYPES,
        'Backend type. Only `k3s` and `embedded` are implemented. Under `kobe up`, the default is `embedded`.',
      ),
      'k3s',
    ),
    datastore: optional(DatastoreSchema),
    k3s: optional(K3sSchema),
    capi: optional(notImplemented(CapiSchema, 'a pool of this type creates no members')),
    vkobe: optional(notImplemented(VkobeSchema, 'a pool of this type creates no members')),
    vcluster: optional(notImplemented(VclusterSchema, 'a pool of this type creates no members')),
    embedded: optional(EmbeddedSchema),
  }),
  [
    {
      rule: "self.type != 'capi' || has(self.capi)",
      message: 'backend.capi is required when type is capi: it names the infrastructure object to create',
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

/** The backend block, defaults filled. */
export type Backend = Static<typeof BackendSchema>
