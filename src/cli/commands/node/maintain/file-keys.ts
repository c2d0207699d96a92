/** Derives the keys of a change's file, and its JSON Schema, from the options of `kobe node maintain`. */

import { toOption } from '../../../build-command.ts'
import { KUBECONFIG_OPTIONS } from '../kubeconfig-options.ts'
import { optionsOf, REFUSED_OPTIONS } from './maintain-options.ts'

/** A file is used again and again, so it must not carry a decision about one incident. */
export const FLAGS_ONLY: readonly string[] = [
  'file',
  'abort',
  'resume',
  'retry',
  'retryChanged',
  'assumeDone',
  'acceptDamage',
  'withoutChecks',
  'skipGate',
]

/** These mean something else in each cluster, so beside waves they are flags that need `--context`. */
export const OF_ONE_CLUSTER = ['node', 'skip', 'clusterName', 'report'] as const

export interface FileKey {
  readonly type: 'flag' | 'text' | 'duration' | 'amount'
  readonly isList: boolean
  readonly description: string
}

function typeOf(flags: string): FileKey['type'] {
  if (!flags.includes('<')) return 'flag'
  if (flags.includes('<duration>')) return 'duration'
  return /<(nodes|amount)>/.test(flags) ? 'amount' : 'text'
}

export const FILE_KEYS: ReadonlyMap<string, FileKey> = new Map(
  [...KUBECONFIG_OPTIONS, ...optionsOf('maintain')].flatMap((definition): [string, FileKey][] => {
    const { flags, description, repeatable = false } = definition
    const option = toOption(definition)
    const name = option.attributeName()
    const isKey = !option.negate && !FLAGS_ONLY.includes(name) && !((option.long ?? '') in REFUSED_OPTIONS)
    return isKey ? [[name, { type: typeOf(flags), isList: repeatable, description }]] : []
  }),
)

export const MAX_CLUSTERS = 100

const DURATION = { type: 'string', pattern: '^\\d+(\\.\\d+)? ?[a-z]' }
const TYPES = {
  flag: { type: 'boolean' },
  text: { type: ['string', 'number', 'boolean'] },
  duration: DURATION,
  amount: { type: ['string', 'integer'] },
}

export const WAVE_KEYS = {
  contexts: { type: 'array', items: TYPES.text, minItems: 1, description: 'the contexts of your kubeconfig' },
  bakeTime: {
    ...DURATION,
    description: 'how long these clusters must have had the change before a later wave begins (default: 0s)',
  },
  maxClusters: { type: 'integer', minimum: 1, description: 'how many of them are changed at a time (default: 1)' },
  approval: {
    type: 'boolean',
    description: 'whether this wave waits for `kobe node approve` in each round (default: false)',
  },
  requireProof: {
    type: 'boolean',
    description:
      'whether a moved pod must have run on a changed node in each of them before a later wave begins (default: true)',
  },
}

export const changeFileSchema = (): object => ({
  title: 'A change of kobe node maintain',
  type: 'object',
  required: ['change'],
  patternProperties: { '^x-': { description: 'a place for YAML anchors, which Kobe ignores' } },
  additionalProperties: false,
  properties: {
    command: {
      type: 'array',
      items: TYPES.text,
      minItems: 1,
      description: 'the program and its arguments, to run for each node',
    },
    waves: {
      type: 'array',
      minItems: 1,
      description: 'the clusters, in the order in which they get the change',
      items: { type: 'object', required: ['contexts'], additionalProperties: false, properties: WAVE_KEYS },
    },
    ...Object.fromEntries(
      [...FILE_KEYS].map(([name, { type, isList, description }]) => [
        name,
        { ...(isList ? { anyOf: [TYPES[type], { type: 'array', items: TYPES[type] }] } : TYPES[type]), description },
      ]),
    ),
  },
})
