import { omitUndefined } from '../../../base/omit-undefined.ts'
import { parseCertificates, readUserFile } from '../../../client/user-file.ts'
import { aboutFiles } from '../../about-files.ts'
import {
  type CommandContext,
  type CommandInput,
  defineCommand,
  firstGiven,
  flagOf,
  listOption,
  stringOption,
} from '../../define-command.ts'
import { aboutCluster } from '../../nodes/cluster-argument.ts'
import { printClusters } from '../../nodes/cluster-table.ts'
import { usageError } from '../../user-error.ts'
import { printAccess, readKubeconfig, setUpAccess } from './cluster-access.ts'
import { type ClusterDescription, readDescription } from './cluster-file.ts'
import { PROVIDER_OPTIONS, providerOf, secretName } from './provider-options.ts'

const TYPES = ['control', 'worker', 'etcd'] as const
type GroupType = (typeof TYPES)[number]

export const createClusterCommand = defineCommand({
  details: [
    'Registers an existing cluster so that Kobe can manage its nodes.',
    '',
    'With --admin-kubeconfig, the command first creates the ServiceAccount kobe-access in the cluster, with the roles that',
    "the provider and the health checks need. Kobe gets that account's token, never your credentials. Run the command again",
    'to update the roles and the token. Without --admin-kubeconfig, the cluster itself is not changed.',
    '',
    '--file takes a ManagedCluster, or only its spec, in YAML or JSON, and options override it. docs/reference/kinds.md lists the',
    'fields; an unknown field is refused. The default groups are `control` and `workers`, and for CloudStack also `etcd`.',
    '',
    'The kubeconfig is stored in a Secret and never shown again. It must be self-contained, without exec plugins, auth providers',
    'or file paths. `kubectl config view --flatten --minify --raw` embeds the files.',
  ].join('\n'),
  examples: [
    ['kobe cluster create prod --admin-kubeconfig ./admin.yaml --provider reboot', 'nodes that restart themselves'],
    [
      'kobe cluster create lab --kubeconfig ./lab.yaml --provider webhook --webhook-url https://vms.example.com --webhook-secret-file ./secret',
      'machines behind your own service',
    ],
    ['kobe cluster create prod-1 --kubeconfig ./prod-1.yaml --file ./prod-1-cluster.yaml', 'with provider and groups'],
    ['kobe cluster create here --in-cluster --provider simulated', 'the cluster that the operator runs in'],
    [
      'kobe cluster create prod-2 --kubeconfig-secret prod-2 --file ./c.yaml --group big=worker',
      'add a group to those in the file',
    ],
  ],
  args: [{ name: 'cluster', description: 'name of the cluster; a DNS label', required: true }],
  options: [
    { flags: '-f, --file <path>', description: 'a ManagedCluster or its spec, YAML or JSON', complete: 'file' },
    {
      flags: '--admin-kubeconfig <path>',
      description: "set up Kobe's account with this kubeconfig's current context",
      complete: 'file',
    },
    {
      flags: '--start-first',
      description:
        'with --admin-kubeconfig: let Kobe patch Deployments, so that a new pod can start before the old one is evicted',
    },
    {
      flags: '--account-server <url>',
      description: "with --admin-kubeconfig: the API server's own address, if the kubeconfig leads to a proxy",
    },
    {
      flags: '--account-ca-file <path>',
      description: 'with --admin-kubeconfig: the CA of --account-server',
      complete: 'file',
    },
    { flags: '--dry-run', description: 'with --admin-kubeconfig: print the manifests and change nothing' },
    { flags: '--kubeconfig <path>', description: 'kubeconfig of the cluster; `-`: stdin', complete: 'file' },
    { flags: '--kubeconfig-secret <name>', description: 'read the kubeconfig from this Secret (key kubeconfig)' },
    { flags: '--in-cluster', description: 'register the cluster that the operator runs in' },
    {
      flags: '--api-server <url>',
      description: 'a fallback API server of the cluster; may be repeated',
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
    const { output } = context
    const isAdmin = input.options.adminKubeconfig !== undefined
    const stray = isAdmin ? undefined : firstGiven(input, ['startFirst', 'dryRun', 'accountServer', 'accountCaFile'])
    if (stray !== undefined)
      throw usageError(`${flagOf(stray)} needs --admin-kubeconfig`, 'add that option, or remove this one')
    const body = await bodyOf(context, input)
    if (input.options.dryRun === true) return await printAccess(context, input, body)
    const files = UPLOADED_FILES.flatMap((name) => stringOption(input, name) ?? [])
    const request = isAdmin ? registerAccount(context, input, body) : register(context, body)
    const cluster = await aboutCluster(body.name, aboutFiles(files, request))
    if (cluster.warning !== undefined) output.note(cluster.warning)
    return await output.result(cluster, () => printClusters(context, [cluster]))
  },
})

/** The options that name a file whose content goes into the request. */
const UPLOADED_FILES = ['file', 'kubeconfig', 'webhookSecretFile', 'webhookCaFile', 'accountCaFile'] as const

const register = (context: CommandContext, body: ClusterDescription) =>
  context.call('createCluster', { body, query: { fieldValidation: 'Strict' } })

async function registerAccount(context: CommandContext, input: CommandInput, body: ClusterDescription) {
  const { name } = body
  // Kobe's API is called before the ServiceAccount is set up, so that nothing is created in the cluster if Kobe is unreachable.
  const { clusters } = await context.call('listClusters', {})
  const kubeconfig = await setUpAccess(context, input, body)
  if (!clusters.some((cluster) => cluster.name === name)) return await register(context, { ...body, kubeconfig })
  const cluster = await context.call('setClusterKubeconfig', { params: { name }, body: { kubeconfig } })
  context.output.note(`${name} was already registered: it uses this account now, and its other settings are unchanged`)
  return cluster
}

async function bodyOf(context: CommandContext, input: CommandInput): Promise<ClusterDescription> {
  const { cwd } = context
  const [name = ''] = input.args
  const file = stringOption(input, 'file')
  const { kubeconfig, kubeconfigSecret, inCluster, ...described } =
    file === undefined ? {} : await readDescription(context, file, name)
  const endpoints = listOption(input, 'apiServer')
  const secretFile = stringOption(input, 'webhookSecretFile')
  const caFile = stringOption(input, 'webhookCaFile')
  const connection =
    (await givenConnection(input, cwd)) ?? describedConnection({ kubeconfig, kubeconfigSecret, inCluster })
  const provider = providerOf(input, described.provider)
  return omitUndefined({
    ...described,
    ...connection,
    ...(endpoints.length === 0 ? {} : { endpoints: [...endpoints] }),
    name,
    provider,
    nodeGroups: groupsOf(input, described.nodeGroups ?? [], provider.type),
    webhookSecret:
      secretFile === undefined
        ? described.webhookSecret
        : readUserFile(secretFile, { flag: '--webhook-secret-file', cwd }).text,
    webhookCa:
      caFile === undefined
        ? described.webhookCa
        : parseCertificates(readUserFile(caFile, { flag: '--webhook-ca-file', cwd })),
  })
}

type Connection = Pick<ClusterDescription, 'kubeconfig' | 'kubeconfigSecret' | 'inCluster'>
type Nullable<T> = { readonly [K in keyof T]: T[K] | undefined }

/**
 * Returns the connection that `--file` describes, and throws if it describes none. All connection fields are passed on,
 * so that the server refuses a file with two ways to connect.
 */
function describedConnection(described: Nullable<Connection>): Connection {
  const { kubeconfig, kubeconfigSecret, inCluster } = described
  if ((kubeconfig ?? kubeconfigSecret) !== undefined || inCluster === true) return omitUndefined(described)
  throw usageError(
    'how is the cluster reached?',
    'add --admin-kubeconfig, --kubeconfig, --kubeconfig-secret or --in-cluster',
  )
}

/** Returns the connection that the options name, or undefined if they name none. It takes precedence over the connection in `--file`. */
async function givenConnection(input: CommandInput, cwd: string): Promise<Connection | undefined> {
  const path = stringOption(input, 'kubeconfig')
  const secret = secretName(input, 'kubeconfigSecret')
  const isInside = input.options.inCluster === true
  const isAdmin = input.options.adminKubeconfig !== undefined
  const given = [isAdmin, path !== undefined, secret !== undefined, isInside].filter(Boolean)
  if (given.length > 1) throw usageError('the connection is given twice', 'keep one of the options')
  if (isAdmin) return {}
  if (path !== undefined) return { kubeconfig: await readKubeconfig(path, cwd) }
  if (secret !== undefined) return { kubeconfigSecret: secret }
  return isInside ? { inCluster: true } : undefined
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
  const [, name = '', type] = /^([^=]*)=(.*)$/.exec(text) ?? []
  const known = TYPES.find((one): one is GroupType => one === type)
  if (known !== undefined && name !== '') return { name, type: known }
  throw usageError(`--group ${text} is not a name and a type`, 'write it like --group workers=worker')
}
