/** Defines the schema of `spec.backend.capi` in a ClusterPool. */
import { type Static, Type } from '@sinclair/typebox'
import { anyObject, count, defaulted, flag, keyedList, name, object, optional, withRules } from '../field.ts'

const WorkersSchema = object('One MachineDeployment.', {
  name: name('Name of the MachineDeployment in the topology.'),
  class: name('A worker class of the ClusterClass.'),
  replicas: defaulted(count('Number of machines.'), 1),
})

const TopologySchema = object(
  'Creates each member from a ClusterClass, with the version and the number of servers of `spec.cluster`.',
  {
    class: name('Name of the ClusterClass.'),
    classNamespace: optional(name("Namespace of the ClusterClass. Default: the pool's namespace.")),
    workers: optional(keyedList('The worker nodes of each member.', WorkersSchema, ['name'])),
    variables: optional(anyObject('Values for the variables of the ClusterClass, by name.')),
  },
)

export const CapiSchema = withRules(
  object('Runs each member as a Cluster API Cluster, built from a ClusterClass or from objects that you list.', {
    // `Type.Unsafe` hides the nested schema from the `Input` type. Without it, `ClusterPoolInput` would be nested too
    // deeply for the TypeScript compiler.
    topology: optional(Type.Unsafe<Static<typeof TopologySchema>>(TopologySchema)),
    infrastructureApiVersion: optional(
      name('apiVersion of the infrastructure object, such as `infrastructure.cluster.x-k8s.io/v1beta2`.'),
    ),
    infrastructureKind: optional(name('Kind of the infrastructure object, such as `AWSCluster`.')),
    infrastructurePlural: optional(name('Plural resource name of `infrastructureKind`, as its CRD defines it.')),
    infrastructureSpec: optional(anyObject('The `spec` of the infrastructure object, as its provider defines it.')),
    controlPlaneApiVersion: optional(name('apiVersion of the control plane object.')),
    controlPlaneKind: optional(
      name('Kind of the control plane object. If it equals `infrastructureKind`, one object has both roles.'),
    ),
    controlPlaneSpec: optional(
      anyObject('The `spec` of the control plane object. `version` and `replicas` default to those of `spec.cluster`.'),
    ),
    clusterNetwork: optional(anyObject('The `spec.clusterNetwork` of the Cluster, such as its pod address ranges.')),
    namespacePerMember: optional(
      flag(
        "Creates each Cluster in its own namespace instead of the pool's, and deletes both together. Set it for providers that run pods in the namespace of the Cluster, such as k0smotron. The kinds VCluster and K0smotronControlPlane require a value. Default: false.",
      ),
    ),
  }),
  [
    {
      rule: 'has(self.topology) || (has(self.infrastructureApiVersion) && has(self.infrastructureKind))',
      message: 'set topology, or both infrastructureApiVersion and infrastructureKind',
      reason: 'FieldValueRequired',
    },
    {
      rule: `!has(self.topology) || !(${['ApiVersion', 'Kind', 'Plural', 'Spec'].map((field) => `has(self.infrastructure${field})`).join(' || ')} || has(self.controlPlaneKind))`,
      message: 'with topology, the ClusterClass defines the infrastructure and the control plane: remove their fields',
      reason: 'FieldValueForbidden',
    },
    {
      rule: 'has(self.controlPlaneKind) ? has(self.controlPlaneApiVersion) : !has(self.controlPlaneApiVersion) && !has(self.controlPlaneSpec)',
      message: 'a control plane needs both controlPlaneApiVersion and controlPlaneKind',
      reason: 'FieldValueRequired',
    },
  ],
)

export type CapiSettings = Static<typeof CapiSchema>
