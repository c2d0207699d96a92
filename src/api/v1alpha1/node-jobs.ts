/** Defines the schemas of the Jobs that node operations run on nodes: hooks, and the upgrade Job of the `reboot` provider. */
import type { Static } from '@sinclair/typebox'
import {
  choice,
  DNS_LABEL,
  defaulted,
  duration,
  keyedList,
  list,
  name,
  object,
  optional,
  stringMap,
  text,
} from '../field.ts'

const words = (description: string) => list(description, text('One word.', { maxLength: 16_384 }), { maxItems: 64 })

const CONTAINER_FIELDS = {
  imagePullPolicy: optional(
    choice(
      ['Always', 'IfNotPresent', 'Never'] as const,
      'With `Always`, nodes get an image that was pushed again under the same tag. Default: `IfNotPresent`.',
    ),
  ),
  command: optional(words("Replaces the image's entrypoint.")),
  args: optional(words("Replaces the image's arguments.")),
  env: optional(stringMap('Further environment variables.')),
  secrets: optional(
    list(
      "Secrets of the Job's namespace to mount.",
      object('One Secret.', {
        name: name('Its name.', { maxLength: 253 }),
        path: optional(
          name("Mount path, absolute or relative to `/run/system-upgrade/secrets`. Default: the Secret's name.", {
            maxLength: 1024,
          }),
        ),
      }),
      { maxItems: 16 },
    ),
  ),
  serviceAccountName: optional(name('The pod gets the token of this account. Default: no token.', { maxLength: 253 })),
  annotations: optional(stringMap('Annotations of the pod.')),
  timeout: defaulted(duration('How long the Job may take before it is killed.'), '10m'),
}

export const UpgradeJobSchema = object(
  'Upgrades each drained node with a privileged Job, which has the root file system of the node at `/host`. Images made for system-upgrade-controller work.',
  {
    image: name(
      'Container image. If it has no tag or digest, the tag is the target version, with `+` replaced by `-`.',
      { maxLength: 512 },
    ),
    ...CONTAINER_FIELDS,
    checkArgs: optional(
      words(
        'If set, the image first runs with these arguments on every outdated control node, as a check. A failure stops the upgrade before any node is cordoned.',
      ),
    ),
    clusterArgs: optional(
      words(
        'Arguments for the cluster-wide step of an upgrade. Kobe runs the image with these arguments once, on the first control node, before it upgrades that node.',
      ),
    ),
  },
)
export type UpgradeJob = Static<typeof UpgradeJobSchema>

const HookSchema = object('A privileged Job that must succeed. It may run twice.', {
  name: name('Unique name.', { pattern: DNS_LABEL, maxLength: 30 }),
  when: choice(
    ['BeforeOperation', 'BeforeDrain', 'AfterDrain', 'AfterNode'] as const,
    'When the hook runs. `BeforeOperation`: once, before the first change. `BeforeDrain`: before a node is cordoned. `AfterDrain`: before it goes down. `AfterNode`: when its batch is over, also after a failure or a cancellation.',
  ),
  operations: optional(
    list(
      'The operations that run the hook. Default: all.',
      choice(['Restart', 'Replace', 'Upgrade', 'ScaleDown'] as const, 'A strategy of a rollout, or another operation.'),
      { minItems: 1, maxItems: 4 },
    ),
  ),
  groups: optional(
    list(
      'The node groups that the hook applies to. A `BeforeOperation` hook runs on one of their nodes. Default: all.',
      name('A group name or a node type.', { maxLength: 63 }),
      { minItems: 1, maxItems: 16 },
    ),
  ),
  image: name('Image of the container.', { maxLength: 512 }),
  ...CONTAINER_FIELDS,
  namespace: defaulted(
    name('Namespace of the Job in the managed cluster. It must admit privileged pods.', {
      pattern: DNS_LABEL,
      maxLength: 63,
    }),
    'kube-system',
  ),
  imagePullSecret: optional(name('Secret in `namespace` to pull the image with.', { maxLength: 253 })),
})
export type Hook = Static<typeof HookSchema>

export const HooksSchema = keyedList(
  'Jobs that run on a node before or after its drain. Hooks with the same `when` run one after the other.',
  HookSchema,
  ['name'],
  { maxItems: 16 },
)
