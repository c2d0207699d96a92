import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import {
  type CommandContext,
  type CommandInput,
  defineCommand,
  listOption,
  stringOption,
} from '../../define-command.ts'
import { aboutCluster } from '../../nodes/about-cluster.ts'
import { type ClusterDescription, readDescription } from '../../nodes/cluster-file.ts'
import { printClusters } from '../../nodes/cluster-table.ts'
import { PROVIDER_OPTIONS, providerOf, usage } from '../../nodes/provider-options.ts'
import { EXIT, UserError } from '../../user-error.ts'

const TYPES = ['control', 'worker', 'etcd'] as const
type GroupType = (typeof TYPES)[number]

export const createClusterCommand = defineCommand({
  details: [
    'Registers an existing cluster so that Kobe can manage its nodes. The cluster itself is not changed. Whatever the',
    'options do not say comes from --file: a ManagedCluster, or only its spec, in YAML or JSON; docs/reference/kinds.md has every',
    'field. Without any group there are `control` and `workers`, and for CloudStack `etcd`.',
    '',
    'A kubeconfig is kept in a Secret and never shown again. One that runs programs, signs in through a provider, or names files is',
    'refused: `kubectl config view --flatten --minify --raw` writes one that holds everything itself.',
  ].join('\n'),
  examples: [
    ['kobe cluster create prod --kubeconfig ./prod.yaml --provider reboot', 'nodes that restart themselves'],
    [
      'kobe cluster create lab --kubeconfig ./lab.yaml --provider webhook --webhook-url https://vms.example.com --webhook-secret-file ./secret',
      'machines behind your own service',
    ],
    ['kobe cluster create prod-1 --kubeconfig ./prod-1.yaml --file ./prod-1-cluster.yaml', 'with provider and groups'],
    ['kobe cluster create here --in-cluster --provider simulated', 'the cluster that the operator runs in'],
    ['kobe cluster create prod-2 --kubeconfig-secret prod-2 --file ./c.yaml --group big=worker', 'one group more'],
  ],
  args: [{ name: 'cluster', description: 'name of the cluster; a DNS label', required: true }],
  options: [
    { flags: '-f, --file <path>', description: 'a ManagedCluster or its spec, YAML or JSON', complete: 'file' },
    { flags: '--kubeconfig <path>', description: 'kubeconfig of the cluster; `-`: stdin', complete: 'file' },
    { flags: '--kubeconfig-secret <name>', description: 'a Secret that holds it under the key kubeconfig, instead' },
    { flags: '--in-cluster', description: 'it is the cluster that the operator runs in, instead' },
    {
      flags: '--api-server <url>',
      description: 'another API server of it, tried while the first is down; may be repeated',
      repeatable: true,
    },
    ...PROVIDER_OPTIONS,
    {
      flags: '--group <name=type>',
      description: `a group of nodes; the type is one of ${TYPES.join(', ')}; may be repeated`,
      repeatable: true,
    },
  ],
  async run(context, input) {
    const { output, format, signal } = context
    const body = await bodyOf(context, input)
    const api = await context.api()
    const cluster = await aboutCluster(body.name, api.call('createCluster', { body }, { signal }))
    if (format === 'json' || format === 'yaml') await output.data(cluster, format)
    else printClusters(context, [cluster])
    return EXIT.ok
  },
})

async function bodyOf({ cwd }: CommandContext, input: CommandInput): Promise<ClusterDescription> {
  const file = stringOption(input, 'file')
  const { kubeconfig, kubeconfigSecret, inCluster, ...described } =
    file === undefined ? {} : await readDescription(resolve(cwd, file))
  const endpoints = listOption(input, 'apiServer')
  const secretFile = stringOption(input, 'webhookSecretFile')
  const caFile = stringOption(input, 'webhookCaFile')
  const connection = givenConnection(input, cwd) ?? describedConnection({ kubeconfig, kubeconfigSecret, inCluster })
  const provider = providerOf(input, described.provider)
  return omitUndefined({
    ...described,
    ...connection,
    ...(endpoints.length === 0 ? {} : { endpoints: [...endpoints] }),
    name: input.args[0] ?? '',
    provider,
    nodeGroups: groupsOf(input, described.nodeGroups ?? [], provider.type),
    webhookSecret:
      secretFile === undefined ? described.webhookSecret : readText('--webhook-secret-file', secretFile, cwd),
    webhookCa: caFile === undefined ? described.webhookCa : readText('--webhook-ca-file', caFile, cwd),
  })
}

type Connection = Pick<ClusterDescription, 'kubeconfig' | 'kubeconfigSecret' | 'inCluster'>
type Nullable<T> = { readonly [K in keyof T]: T[K] | undefined }

function describedConnection({ kubeconfig, kubeconfigSecret, inCluster }: Nullable<Connection>): Connection {
  if (kubeconfig !== undefined) return { kubeconfig }
  if (kubeconfigSecret !== undefined) return { kubeconfigSecret }
  if (inCluster === true) return { inCluster }
  throw usage('how is the cluster reached?', 'add --kubeconfig, --kubeconfig-secret or --in-cluster')
}

/** Options go before the file. */
function givenConnection(input: CommandInput, cwd: string): Connection | undefined {
  const path = stringOption(input, 'kubeconfig')
  const secret = stringOption(input, 'kubeconfigSecret')
  const isInside = input.options['inCluster'] === true
  const given = [path !== undefined, secret !== undefined, isInside].filter(Boolean)
  if (given.length > 1) throw usage('the connection is given twice', 'keep one of the options')
  if (path !== undefined) return { kubeconfig: readText('--kubeconfig', path, cwd) }
  if (secret !== undefined) return { kubeconfigSecret: secret }
  return isInside ? { inCluster: true } : undefined
}

function readText(option: string, path: string, cwd: string): string {
  try {
    return readFileSync(path === '-' ? 0 : resolve(cwd, path), 'utf8')
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : undefined
    throw new UserError(`${option} ${path} cannot be read`, { why, fix: 'name a file that you can read', cause })
  }
}

function groupsOf(
  input: CommandInput,
  described: ClusterDescription['nodeGroups'],
  provider: string,
): ClusterDescription['nodeGroups'] {
  const groups = [...described, ...listOption(input, 'group').map(groupOf)]
  if (groups.length > 0) return groups
  return [
    ...(provider === 'cloudstack' ? [{ name: 'etcd', type: 'etcd' } as const] : []),
    { name: 'control', type: 'control' },
    { name: 'workers', type: 'worker' },
  ]
}

function groupOf(text: string): ClusterDescription['nodeGroups'][number] {
  const [name = '', type = ''] = text.split('=', 2)
  const known = TYPES.find((one): one is GroupType => one === type)
  if (known !== undefined && name !== '') return { name, type: known }
  throw usage(`--group ${text} is not a name and a type`, 'write it like --group workers=worker')
}
