/** The options of commands that talk to a cluster directly, with the user's own kubeconfig. */
import { delimiter, join, resolve } from 'node:path'
import { type CommandContext, type CommandInput, type OptionDefinition, stringOption } from '../../define-command.ts'
import { usageError } from '../../user-error.ts'

export const KUBECONFIG_OPTIONS: readonly OptionDefinition[] = [
  {
    flags: '--kubeconfig <file>',
    description: 'kubeconfig of the cluster (default: the files in KUBECONFIG, else ~/.kube/config)',
    complete: 'file',
  },
  { flags: '--context <name>', description: 'context of the kubeconfig (default: its current context)' },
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

export function clusterChoice({ env, cwd }: CommandContext, input: CommandInput): ClusterChoice {
  const [file, context] = (['kubeconfig', 'context'] as const).map((name) => {
    const value = stringOption(input, name)
    // An empty value is refused, so that an unset shell variable in `--context "$CTX"` does not silently select the default cluster.
    if (value === '') throw usageError(`--${name} is empty`, 'give it a value, or remove it')
    return value
  })
  const named = file === undefined ? (env.kubeconfig?.split(delimiter).filter(Boolean) ?? []) : [file]
  const files = named.length > 0 ? named.map((path) => resolve(cwd, path)) : [join(env.home, '.kube', 'config')]
  return { files, context, mayUsePod: env.inCluster && named.length === 0 && context === undefined }
}
