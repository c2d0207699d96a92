/** The options of `kobe cluster create` that fill `spec.provider`. They take precedence over --file. */

import { isRecord } from '../../../base/is-record.ts'
import { type CommandInput, flagOf, listOption, type StringOptionName, stringOption } from '../../define-command.ts'
import { PROVIDERS } from '../../generated/providers.ts'
import { usageError } from '../../user-error.ts'
import type { ClusterDescription } from './cluster-file.ts'

type Provider = ClusterDescription['provider']

export const PROVIDER_OPTIONS = [
  { flags: '--provider <type>', description: "the provider that controls the cluster's machines", choices: PROVIDERS },
  {
    flags: '--reboot-command <command>',
    description: 'reboot: the restart command, as words or a JSON array; default: systemctl reboot',
  },
  { flags: '--reboot-image <image>', description: 'reboot: image of the pods, with sh and nsenter' },
  { flags: '--reboot-marker <path>', description: 'reboot: a node on which this file exists asks for a restart' },
  { flags: '--cloudstack-url <url>', description: 'cloudstack: the API endpoint, ending in /client/api' },
  { flags: '--cloudstack-cluster <id>', description: 'cloudstack: ID of the Kubernetes cluster' },
  { flags: '--cloudstack-project <id>', description: 'cloudstack: ID of the project that owns it' },
  { flags: '--cloudstack-secret <name>', description: 'cloudstack: Secret with api-key and secret-key' },
  {
    flags: '--cloudstack-etcd-secret <name>',
    description: 'cloudstack: Secret with ca.crt, tls.crt and tls.key for etcd',
  },
  { flags: '--cloudstack-ssh-secret <name>', description: 'cloudstack: Secret with ssh-privatekey and known_hosts' },
  { flags: '--webhook-url <url>', description: 'webhook: where requests are posted' },
  { flags: '--webhook-secret-file <path>', description: 'webhook: the signing secret; `-`: stdin', complete: 'file' },
  { flags: '--webhook-ca-file <path>', description: 'webhook: CA certificates to trust, in PEM', complete: 'file' },
  { flags: '--aws-region <region>', description: 'awsAutoScaling: the region' },
  {
    flags: '--aws-group <group=name>',
    description: 'awsAutoScaling: a node group and its Auto Scaling group; may be repeated',
    repeatable: true,
  },
  {
    flags: '--aws-credentials-secret <name>',
    description: "awsAutoScaling: a Secret with an access key; default: the operator's own credentials",
  },
  {
    flags: '--aws-etcd-secret <name>',
    description: 'awsAutoScaling: Secret with ca.crt, tls.crt and tls.key for etcd',
  },
  { flags: '--aws-endpoint <url>', description: 'awsAutoScaling: the URL of an emulator' },
  { flags: '--capi-cluster <namespace/name>', description: 'clusterApi: its Cluster in the host cluster' },
  {
    flags: '--capi-group <group=name>',
    description: 'clusterApi: a node group and its MachineDeployment; may be repeated',
    repeatable: true,
  },
] as const

const prefixOf = (type: string): string => ({ awsAutoScaling: 'aws', clusterApi: 'capi' })[type] ?? type

export function providerOf(input: CommandInput, described: Provider | undefined): Provider {
  const type = PROVIDERS.find((known) => known === stringOption(input, 'provider')) ?? described?.type
  if (type === undefined) throw usageError('what runs its machines?', 'add --provider, or `provider` to --file')
  // The provider settings from `--file` are dropped if `--provider` names a different provider.
  const provider: Provider = described?.type === type ? { ...described } : { type }
  const blocks = {
    reboot: {
      command: parseCommand(stringOption(input, 'rebootCommand')),
      image: stringOption(input, 'rebootImage'),
      markerFile: stringOption(input, 'rebootMarker'),
    },
    cloudstack: cloudStackFields(input, provider['cloudstack']),
    webhook: { url: stringOption(input, 'webhookUrl') },
    awsAutoScaling: awsSettings(input),
    clusterApi: clusterApiSettings(input),
  }
  for (const [block, fields] of Object.entries(blocks)) {
    const given = Object.entries(fields).filter(([, value]) => value !== undefined)
    if (given.length === 0) continue
    if (block !== type)
      throw usageError(`the --${prefixOf(block)}-* options are not for provider ${type}`, `use --provider ${block}`)
    provider[block] = Object.assign({}, provider[block], Object.fromEntries(given))
  }
  if (type === 'webhook' && !isRecord(provider['webhook']))
    throw usageError('provider webhook needs a URL and a signing secret', 'add --webhook-url and --webhook-secret-file')
  return provider
}

/** Refuses what cannot be the name of a Secret. It may be the credential itself, which would be stored and printed as a name. */
export function secretName(input: CommandInput, option: StringOptionName): string | undefined {
  const name = stringOption(input, option)
  if (name === undefined || /^[a-z0-9.-]{1,253}$/.test(name)) return name
  throw usageError(`${flagOf(option)} is not the name of a Secret`, 'store the value in a Secret, and give its name')
}

function secretRef(input: CommandInput, option: StringOptionName): { name: string } | undefined {
  const name = secretName(input, option)
  return name === undefined ? undefined : { name }
}

function awsSettings(input: CommandInput) {
  return {
    region: stringOption(input, 'awsRegion'),
    groupNames: namesByGroup(listOption(input, 'awsGroup'), '--aws-group', 'Auto Scaling group'),
    credentialsSecretRef: secretRef(input, 'awsCredentialsSecret'),
    etcdSecretRef: secretRef(input, 'awsEtcdSecret'),
    endpoint: stringOption(input, 'awsEndpoint'),
  }
}

function clusterApiSettings(input: CommandInput) {
  const cluster = stringOption(input, 'capiCluster')
  const [, clusterNamespace, clusterName] = /^([^/]+)\/([^/]+)$/.exec(cluster ?? '') ?? []
  if (cluster !== undefined && clusterName === undefined)
    throw usageError(
      `--capi-cluster ${cluster} is not a namespace and a name`,
      'write it like --capi-cluster fleet/prod',
    )
  const machineDeployments = namesByGroup(listOption(input, 'capiGroup'), '--capi-group', 'MachineDeployment')
  return { clusterName, clusterNamespace, machineDeployments }
}

function namesByGroup(values: readonly string[], flag: string, kind: string): Record<string, string> | undefined {
  const groups = new Map<string, string>()
  for (const text of values) {
    const [, group, name] = /^([^=]+)=(.+)$/.exec(text) ?? []
    if (group === undefined || name === undefined)
      throw usageError(`${flag} ${text} is not a node group and a name`, `write it like ${flag} workers=prod-workers`)
    if (groups.has(group)) throw usageError(`${flag} names ${group} twice`, `give each ${kind} its own node group`)
    groups.set(group, name)
  }
  return groups.size === 0 ? undefined : Object.fromEntries(groups)
}

function cloudStackFields(input: CommandInput, described: unknown) {
  const sshSecret = secretRef(input, 'cloudstackSshSecret')
  return {
    url: stringOption(input, 'cloudstackUrl'),
    clusterId: stringOption(input, 'cloudstackCluster'),
    projectId: stringOption(input, 'cloudstackProject'),
    secretRef: secretRef(input, 'cloudstackSecret'),
    etcdSecretRef: secretRef(input, 'cloudstackEtcdSecret'),
    ssh: sshSecret && Object.assign({}, isRecord(described) && described['ssh'], { secretRef: sshSecret }),
  }
}

function parseCommand(text: string | undefined): unknown {
  if (text === undefined) return undefined
  if (!/["'\\;&|<>$`[]/.test(text)) return text.trim().split(/\s+/)
  try {
    return JSON.parse(text)
  } catch {
    throw usageError('--reboot-command is not run by a shell', `write it as a JSON array: '["sh", "-c", "..."]'`)
  }
}
