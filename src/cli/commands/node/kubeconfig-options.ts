/** The options of commands that talk to a cluster directly, with the user's own kubeconfig. */
import { delimiter, resolve } from 'node:path'
import {
  type CommandContext,
  type CommandInput,
  firstGiven,
  flagOf,
  type OptionDefinition,
  type OptionName,
  stringOption,
} from '../../define-command.ts'
import { usageError } from '../../user-error.ts'

export const KUBECONFIG_OPTIONS: readonly OptionDefinition[] = [
  {
    flags: '--kubeconfig <file>',
    description: 'kubeconfig of the cluster (default: the files in KUBECONFIG, else ~/.kube/config)',
    complete: 'file',
    once: true,
  },
  { flags: '--context <name>', description: 'context of the kubeconfig (default: its current context)', once: true },
]

export interface ClusterChoice {
  readonly files: readonly string[]
  readonly context: string | undefined
  /**
   * True if the process runs in a pod and the user has named no kubeconfig or context. The pod's ServiceAccount is then
   * used if ~/.kube/config does not exist.
   */
  readonly mayUsePod: boolean
}

const listedKubeconfigs = ({ env, cwd }: CommandContext): string[] =>
  (env.kubeconfig?.split(delimiter) ?? []).filter(Boolean).map((path) => resolve(cwd, path))

/** Returns the files that kubectl reads if it gets no `--kubeconfig`. */
export function defaultKubeconfigs(caller: CommandContext): string[] {
  const listed = listedKubeconfigs(caller)
  return listed.length > 0 ? listed : [resolve(caller.cwd, caller.env.home, '.kube', 'config')]
}

export function clusterChoice(caller: CommandContext, input: CommandInput): ClusterChoice {
  const [file, context] = (['kubeconfig', 'context'] as const).map((name) => {
    const value = stringOption(input, name)
    // An empty value is refused, so that an unset shell variable in `--context "$CTX"` does not silently select the default cluster.
    if (value === '') throw usageError(`--${name} is empty`, 'give it a value, or remove it')
    return value
  })
  const files = file === undefined ? defaultKubeconfigs(caller) : [resolve(caller.cwd, file)]
  const isNamed = (file ?? context) !== undefined || listedKubeconfigs(caller).length > 0
  return { files, context, mayUsePod: caller.env.inCluster && !isNamed }
}

export const FILE_OPTION: OptionDefinition = {
  flags: '--file <file>',
  description: 'act on every cluster in this file of `kobe node maintain`',
  complete: 'file',
  once: true,
}

/** The same options for a command that otherwise takes the name of a ManagedCluster. */
export const RUN_TARGET_OPTIONS: readonly OptionDefinition[] = [
  {
    flags: '--kubeconfig <file>',
    description:
      'in place of a name: act on the run of `kobe node maintain` or `retire` in the cluster of this kubeconfig',
    complete: 'file',
    once: true,
  },
  { flags: '--context <name>', description: 'the same, for this context of your kubeconfig', once: true },
  FILE_OPTION,
]

/**
 * Returns true if the command is meant for the run of a cluster, and false if it is meant for a running Kobe.
 * `ofServer` are the options that only the latter has.
 */
export function targetsRun(input: CommandInput, ofServer: readonly OptionName[] = []): boolean {
  const own = firstGiven(input, ['kubeconfig', 'context', 'file'])
  const option = firstGiven(input, ofServer)
  const other = input.args[0] === undefined ? option && flagOf(option) : 'a name'
  if (own !== undefined && other !== undefined)
    throw usageError(`${flagOf(own)} cannot be combined with ${other}`, 'remove one of them')
  return own !== undefined
}

export function requireName({ args: [name] }: CommandInput): string {
  if (name !== undefined) return name
  throw usageError(
    'no cluster is named',
    'name a managed cluster, or add --context for a run of `kobe node maintain` or `retire`',
  )
}

/** The reason is copied to every node, so it has to be short. */
const MAX_REASON = 200

export function reasonOption(input: CommandInput): string | undefined {
  const reason = stringOption(input, 'reason')?.trim()
  if (reason === undefined || (reason.length <= MAX_REASON && !/\p{Cc}/u.test(reason))) return reason || undefined
  throw usageError(`--reason takes one line of at most ${MAX_REASON} characters`, 'shorten it')
}

/** Returns the words that chose the cluster, which a printed command line has to repeat. */
export const clusterOptionsOf = (input: CommandInput): string[] =>
  (['kubeconfig', 'context'] as const).flatMap((name) =>
    [stringOption(input, name) ?? []].flat().flatMap((value) => [`--${name}`, value]),
  )

export function changeOption(input: CommandInput): string | undefined {
  const change = stringOption(input, 'change')
  if (change === undefined || /^\w[\w.-]{0,62}$/.test(change)) return change
  throw usageError(
    '--change takes a name of up to 63 letters, digits, dots, dashes and underscores',
    'write it like os-updates or CVE-2027-0001',
  )
}
