/** Defines the schema of `spec.provider.cloudstack` in a ManagedCluster. */
import { type Static, Type } from '@sinclair/typebox'
import { count, defaulted, duration, flag, list, name, object, optional } from '../field.ts'
import { mapChildren, type StructuralSchema, toStructural } from '../structural.ts'
import { secretKey, url } from './health-check.ts'

/** The keys of a Secret with CloudStack credentials, named as Cluster API's CloudStack provider names them. */
export const API_KEY = 'api-key'
export const SECRET_KEY = 'secret-key'

export const NODE_TIMEOUT_SETTING = 'cloud.kubernetes.cluster.update.node.timeout'
export const DRAIN_TIMEOUT_SETTING = 'cloud.kubernetes.cluster.node.drain.timeout'

const secret = (description: string) =>
  object(description, { name: name('Name of the Secret, in the namespace of the ManagedCluster.', { maxLength: 253 }) })
const id = (description: string) => name(description, { maxLength: 64, pattern: '^[-A-Za-z0-9]+$' })
const port = (description: string, value: number) =>
  defaulted(count(description, { minimum: 1, maximum: 65_535 }), value)

const SshSchema = object('SSH access to the VMs, for health probes and upgrades. The user needs `sudo` and `curl`.', {
  secretRef: secret('Secret with `ssh-privatekey` and `known_hosts`. A host whose key is not listed is refused.'),
  user: defaulted(name('Login name.', { maxLength: 64 }), 'cloud'),
  port: port('SSH port of the VMs. Kobe uses a port forwarding rule for this port if one exists.', 22),
  etcdCertificateDir: defaulted(
    name(
      'Directory on the VM with `ca.crt`, `healthcheck-client.crt` and `healthcheck-client.key`. If it does not exist, etcd is probed over plain HTTP.',
      { pattern: '^/', maxLength: 1024 },
    ),
    '/etc/kubernetes/pki/etcd',
  ),
  upgradeCommand: optional(
    list(
      'Command that upgrades an ExternalManaged cluster. It runs as root, with two more arguments: `cluster` or `node`, and the version.',
      name('One word.', { maxLength: 4096 }),
      { minItems: 1, maxItems: 64 },
    ),
  ),
})

const NewMachinesSchema = object(
  'Enables creating and destroying the VMs of an ExternalManaged cluster. Needs `userDataSecretRef`.',
  {
    templateId: optional(
      id("Fallback template for new VMs. Kobe prefers the group's `image`, and then the template of an existing VM."),
    ),
    networkIds: optional(
      list(
        'Networks for new VMs. Each VM joins the listed networks of its zone. Default: the networks of the VM that it replaces, or of another VM in its zone.',
        id('Network ID.'),
        { minItems: 1, maxItems: 16 },
      ),
    ),
    keyPair: optional(name('Name of an SSH key pair in CloudStack.', { maxLength: 255 })),
    // The Secret's key is always `user-data`. Its value is sent to the CloudStack `url`, so an author who could choose
    // the key could read any Secret in the namespace.
    userDataSecretRef: secret(
      'Secret with the `user-data` that joins a VM to the cluster. `{{kobe.type}}`, `{{kobe.group}}` and `{{kobe.version}}` are replaced.',
    ),
    expunge: defaulted(flag('Expunge destroyed VMs at once. Turn it off if the account may not expunge.'), true),
  },
)

export const CloudStackSettingsSchema = object(
  'The VMs of a Kubernetes cluster in Apache CloudStack. Needs `url`, `secretRef` and `clusterId`; missing and unknown fields are reported in the status.',
  {
    url: url('The API endpoint, such as `https://cloud.example.com/client/api`.'),
    secretRef: secret('Secret with `api-key` and `secret-key`.'),
    caSecretRef: optional(
      secretKey('Secret with the CA certificates to trust, in PEM. Default: the system trust store.', 'ca.crt'),
    ),
    clusterId: id('ID of the Kubernetes cluster in CloudStack, CloudManaged or ExternalManaged.'),
    projectId: optional(id('ID of the project that owns the cluster.')),
    timeout: defaulted(duration('Timeout for each request.'), '15s'),
    etcdSecretRef: optional(
      secret(
        'Secret with a client certificate for etcd: `ca.crt`, `tls.crt` and `tls.key`. Without this or `ssh`, Kobe cannot check etcd, so it skips etcd and control nodes.',
      ),
    ),
    etcdPort: port('Client port of etcd on the VMs.', 2379),
    apiServerPort: port('Port of the API server on the control VMs.', 6443),
    ssh: optional(SshSchema),
    newMachines: optional(NewMachinesSchema),
    configuration: optional(
      object("Timeouts, named like CloudStack's global settings.", {
        [NODE_TIMEOUT_SETTING]: optional(count('Seconds; overrides `nodeTimeout`.', { minimum: 1 })),
        [DRAIN_TIMEOUT_SETTING]: optional(count('Seconds; overrides `drain.timeout`.', { minimum: 1 })),
      }),
    ),
  },
)
export type CloudStackSettings = Static<typeof CloudStackSettingsSchema>

function lenient(schema: StructuralSchema): StructuralSchema {
  const { required: _required, ...rest } = mapChildren(schema, lenient)
  return rest.type === 'object' ? { ...rest, 'x-kubernetes-preserve-unknown-fields': true } : rest
}

/**
 * The schema of `spec.provider.cloudstack` in the CRD, which requires no field and keeps unknown ones. Objects that are
 * already stored may hold anything here. Pruning would lose their fields, and a required field would block every update
 * of them, because the API server's validation ratcheting does not cover objects with unknown fields. Use
 * `parseCloudStackSettings` to get validated settings.
 */
export const StoredCloudStackSchema = Type.Unsafe<Pick<CloudStackSettings, 'configuration'> & Record<string, unknown>>(
  lenient(toStructural(CloudStackSettingsSchema)),
)
