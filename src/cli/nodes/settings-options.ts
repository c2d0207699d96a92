/** The command-line options that set the machine settings of node groups, such as size, root disk and image. */

import type { Input } from '../../client/api.ts'
import { type CommandInput, listOption, type OptionDefinition, stringOption } from '../define-command.ts'
import { usageError } from '../user-error.ts'

export type SettingsByGroup = NonNullable<Input<'planRolloutOfSettings'>['body']['settings']>
type Settings = SettingsByGroup[string]

/** Maps the names on the command line to the fields of the API. */
const FIELDS = {
  offering: 'offering',
  'root-disk': 'rootDiskSizeGB',
  affinity: 'affinityGroups',
  image: 'image',
} as const

export const SETTINGS_OPTIONS: readonly OptionDefinition[] = [
  {
    flags: '--group <group>',
    description: 'only this group, or this type: control, worker or etcd; may be repeated',
    repeatable: true,
    complete: 'group',
  },
  { flags: '--offering <name>', description: "machine size, by the provider's name for it" },
  { flags: '--root-disk <GB>', description: 'size of the root disks in GB; disks grow and never shrink' },
  { flags: '--affinity <groups>', description: 'the full list of affinity groups, comma-separated; empty for none' },
  {
    flags: '--unset <setting>',
    description: 'remove this setting from the group; may be repeated',
    repeatable: true,
    choices: Object.keys(FIELDS),
  },
]

export const hasSettings = (input: CommandInput): boolean => Object.keys(settingsOf(input)).length > 0

/**
 * Returns the settings for each group named by `--group`, or undefined if neither a group nor a setting was given.
 * Throws if only one of the two was given.
 */
export function settingsOptions(input: CommandInput): SettingsByGroup | undefined {
  const settings = settingsOf(input)
  const groups = listOption(input, 'group')
  if (Object.keys(settings).length === 0) {
    if (groups.length === 0) return undefined
    throw usageError(
      '--group names a group, and no setting is given for it',
      'add --offering, --root-disk or --affinity',
    )
  }
  if (groups.length > 0) return Object.fromEntries(groups.map((group) => [group, settings]))
  throw usageError(
    'which group are the settings for?',
    'add --group <name>, or --group worker for all groups of workers',
  )
}

function settingsOf(input: CommandInput): Settings {
  const offering = stringOption(input, 'offering')
  const rootDisk = stringOption(input, 'rootDisk')
  const affinity = stringOption(input, 'affinity')
  const image = stringOption(input, 'image')
  return {
    ...unsetOf(input),
    ...(image === undefined ? {} : { image }),
    ...(offering === undefined ? {} : { offering }),
    ...(rootDisk === undefined ? {} : { rootDiskSizeGB: gigabytes(rootDisk) }),
    ...(affinity === undefined ? {} : { affinityGroups: commaList(affinity) }),
  }
}

function unsetOf(input: CommandInput): Settings {
  const names = new Set(listOption(input, 'unset'))
  return Object.fromEntries(
    Object.entries(FIELDS)
      .filter(([name]) => names.has(name))
      .map(([, field]) => [field, null]),
  )
}

function gigabytes(text: string): number {
  if (/^[1-9]\d{0,6}$/.test(text)) return Number(text)
  throw usageError(`--root-disk ${text} is not a size`, 'write a whole number of GB, such as 40')
}

const commaList = (text: string): string[] =>
  text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '')

/** Describes settings in words, as in `offering large, root disk 40 GB, affinity groups a, b`. */
export function settingsText({ offering, rootDiskSizeGB, affinityGroups, image }: Settings): string {
  const parts = [
    [offering, `offering ${offering}`],
    [rootDiskSizeGB, `root disk ${rootDiskSizeGB} GB`],
    [affinityGroups, `affinity groups ${affinityGroups?.length === 0 ? 'none' : affinityGroups?.join(', ')}`],
    [image, `image ${image}`],
  ] as const
  return parts.flatMap(([value, text]) => (value === undefined || value === null ? [] : [text])).join(', ')
}
