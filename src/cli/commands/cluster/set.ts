import { aboutFiles } from '../../about-files.ts'
import { type CommandContext, defineCommand, stringOption } from '../../define-command.ts'
import { aboutCluster, CLUSTER_ARGUMENT } from '../../nodes/cluster-argument.ts'
import type { ClusterView } from '../../nodes/cluster-table.ts'
import { SETTINGS_OPTIONS, settingsOptions, settingsText } from '../../nodes/settings-options.ts'
import { usageError } from '../../user-error.ts'
import { readKubeconfig } from './cluster-access.ts'

export const setSettingsCommand = defineCommand({
  details: [
    'Stores the desired settings; `kobe node rollout <cluster>` applies them. Omitted settings keep their values. The command',
    'is refused during an operation and while the cluster is being destroyed.',
    '',
    "With --kubeconfig, the command replaces the cluster's credentials instead. That works even during an operation.",
  ].join('\n'),
  examples: [
    ['kobe cluster set prod-1 --group workers --offering large --root-disk 40', 'a larger machine and disk'],
    ['kobe cluster set prod-1 --group worker --affinity a,b', 'for every group of workers'],
    ['kobe cluster set prod-1 --group workers --unset root-disk', 'leave the disks as they are'],
    ['kobe cluster set prod-1 --kubeconfig ./prod-1.yaml', 'new credentials'],
  ],
  args: [CLUSTER_ARGUMENT],
  options: [
    ...SETTINGS_OPTIONS,
    { flags: '--image <image>', description: 'machine image; `kobe node rotate` applies it' },
    { flags: '--kubeconfig <path>', description: 'a new kubeconfig of the same cluster; `-`: stdin', complete: 'file' },
  ],
  async run(context, input) {
    const { output } = context
    const groups = settingsOptions(input)
    const name = input.args[0] ?? ''
    const path = stringOption(input, 'kubeconfig')
    if (path !== undefined && groups !== undefined)
      throw usageError('--kubeconfig cannot be combined with settings', 'run the command once for each')
    if (path !== undefined) return await setKubeconfig(context, name, path)
    if (groups === undefined)
      throw usageError('nothing to store', 'add --group and --offering, --root-disk or --affinity')
    const stored = { params: { name }, body: { groups } }
    const cluster = await aboutCluster(name, context.call('setClusterSettings', stored))
    return await output.result(cluster, () => {
      const changed = cluster.groups.filter(
        ({ name, type }) => Object.hasOwn(groups, name) || Object.hasOwn(groups, type),
      )
      for (const { name, type, settings } of changed)
        output.line(`${cluster.name}: ${name} (${type}): ${settingsText(settings) || 'no settings'}`)
      output.note(`stored; ${nextStep(cluster, input.options.image !== undefined)}`)
    })
  },
})

async function setKubeconfig({ call, cwd, output }: CommandContext, name: string, path: string): Promise<undefined> {
  const body = { kubeconfig: await readKubeconfig(path, cwd) }
  const cluster = await aboutCluster(name, aboutFiles([path], call('setClusterKubeconfig', { params: { name }, body })))
  if (cluster.warning !== undefined) output.note(cluster.warning)
  await output.result(cluster, () => output.line(`${name}: the kubeconfig is replaced`))
}

function nextStep({ name, policy }: ClusterView, hasImage: boolean): string {
  if (policy?.mode === 'Automatic') return `automatic mode applies it, \`kobe cluster show ${name}\` says when`
  if (hasImage) return `\`kobe node rotate ${name}\` replaces the nodes`
  return `\`kobe node plan ${name}\` shows what a rollout would do, \`kobe node rollout ${name}\` does it`
}
