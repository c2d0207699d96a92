/** The options with which `kobe up` and `kobe with-lease --local` configure their pool. */

import { resolve } from 'node:path'
import { DEFAULT_KUBERNETES, exactKubernetes, KUBERNETES_FORMS, MAX_REAL_NODES } from '../../api/kubernetes-versions.ts'
import { DECLARATION_PATTERNS } from '../../api/simulation-report.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import {
  type CommandContext,
  type CommandInput,
  firstGiven,
  flagOf,
  listOption,
  type OptionName,
  stringOption,
} from '../define-command.ts'
import { usageError } from '../user-error.ts'
import type { CheckChoice, PoolChoice } from './seed.ts'
import type {} from './up-options.ts'

export const POOL_CHOICE_OPTIONS = [
  {
    flags: '--pool-file <file>',
    description: 'use this embedded ClusterPool, with its addons and nodes, instead of the default pool',
    complete: 'file',
  },
  {
    flags: '--strict',
    description:
      'keep a simulated pod waiting if Kubernetes would not start it (default, unless the pool says otherwise)',
  },
  { flags: '--no-strict', description: 'start such a pod, and only warn of it' },
  {
    flags: '--containers',
    description: 'experimental: really run pods, under Docker or Podman; a lease gives root access to this machine',
  },
  {
    flags: '--kubernetes <version>',
    description: `implies --containers: run Kubernetes' own control plane, such as 1.38, 1.37.3, or default for ${DEFAULT_KUBERNETES}`,
  },
  {
    flags: '--nodes <count>',
    description: `with --kubernetes: up to ${MAX_REAL_NODES} nodes, of which the first is the control node`,
  },
  {
    flags: '--ignore-network-policies',
    description: 'with real pods: leave NetworkPolicies to an engine that you install',
  },
] as const

export const CHECK_OPTIONS = [
  {
    flags: '--assume-present <kind/name>',
    description: 'declare that a program would create this object; may be repeated',
    repeatable: true,
  },
  {
    flags: '--assume-ready <crd>',
    description: 'mark the objects of this CRD Ready; may be repeated',
    repeatable: true,
  },
  { flags: '--declared-only', description: 'do not guess which objects a hook or operator would create' },
  {
    flags: '--fail-on-references',
    description: 'implies --strict: fail if an object refers to something that does not exist',
  },
] as const

const FORMS = {
  assumePresent: 'a kind and a name in lower case, such as secret/shop-tls',
  assumeReady: 'the name of a CRD, such as widgets.example.com',
}

function declarations(input: CommandInput, name: keyof typeof FORMS): string[] | undefined {
  const entries = listOption(input, name).flatMap((text) => text.split(','))
  const wrong = entries.find((entry) => !new RegExp(DECLARATION_PATTERNS[name]).test(entry))
  if (wrong !== undefined)
    throw usageError(`${flagOf(name)} does not accept ${JSON.stringify(wrong)}`, `pass ${FORMS[name]}`)
  return entries.length > 0 ? entries : undefined
}

function upstreamChoice(input: CommandInput): Pick<PoolChoice, 'kubernetes' | 'nodes'> {
  const given = stringOption(input, 'kubernetes')
  const count = stringOption(input, 'nodes')
  if (given === undefined) {
    if (count !== undefined)
      throw usageError('--nodes needs --kubernetes', 'add `--kubernetes default`; for simulated nodes, use --pool-file')
    return {}
  }
  const kubernetes = given === 'default' ? DEFAULT_KUBERNETES : exactKubernetes(given)
  if (kubernetes === undefined) {
    const quotes = /^1\.\d$/.test(given) ? `; YAML reads ${given}0 as ${given} unless it is quoted` : ''
    throw usageError(`--kubernetes does not accept ${JSON.stringify(given)}`, `pass ${KUBERNETES_FORMS}${quotes}`)
  }
  if (count === undefined) return { kubernetes }
  if (/^[1-9]\d*$/.test(count) && Number(count) <= MAX_REAL_NODES) return { kubernetes, nodes: Number(count) }
  throw usageError(`--nodes does not accept ${JSON.stringify(count)}`, `pass a number from 1 to ${MAX_REAL_NODES}`)
}

function policyChoice({ options }: CommandInput, hasRealPods: boolean): Pick<PoolChoice, 'ignoreNetworkPolicies'> {
  if (options.ignoreNetworkPolicies !== true) return {}
  if (hasRealPods) return { ignoreNetworkPolicies: true }
  throw usageError(
    '--ignore-network-policies needs --containers or --kubernetes',
    'add one of them, or leave it out, because no policy is enforced for simulated pods',
  )
}

function strictChoice({ options }: CommandInput, hasRealPods: boolean): Pick<PoolChoice, 'strict'> {
  if (options.strict === false && options.failOnReferences)
    throw usageError(
      '--no-strict and --fail-on-references cannot be used together',
      'leave out --no-strict, because only a strict cluster checks references',
    )
  const strict = options.failOnReferences || options.strict
  return strict === undefined || hasRealPods ? {} : { strict }
}

export function poolChoice({ cwd }: CommandContext, input: CommandInput): PoolChoice {
  const file = stringOption(input, 'poolFile')
  const upstream = upstreamChoice(input)
  const real = firstGiven(input, ['kubernetes', 'containers'])
  const checks: CheckChoice = omitUndefined({
    assumePresent: declarations(input, 'assumePresent'),
    assumeReady: declarations(input, 'assumeReady'),
    declaredOnly: input.options.declaredOnly === true || undefined,
    failOnReferences: input.options.failOnReferences === true || undefined,
  })
  const strict = strictChoice(input, real !== undefined)
  const simulated = input.options.strict
    ? 'strict'
    : firstGiven(input, ['fromFile', ...(Object.keys(checks) as OptionName[])])
  if (real && simulated !== undefined)
    throw usageError(
      `${flagOf(real)} and ${flagOf(simulated)} cannot be used together`,
      `leave out ${flagOf(simulated)}, which is for simulated pods`,
    )
  return {
    ...upstream,
    ...(real && { containers: true }),
    ...policyChoice(input, real !== undefined),
    ...(file !== undefined && { poolFile: resolve(cwd, file) }),
    ...strict,
    ...(Object.keys(checks).length > 0 && { checks }),
  }
}

export function refusePoolChoice(choice: PoolChoice): void {
  const [name] = Object.keys(choice.checks ?? choice)
  if (name === undefined) return
  const mode =
    { containers: 'workloads: containers', kubernetes: 'controlPlane: upstream' }[name] ??
    `strict: ${choice.strict ?? true}`
  const setting = choice.checks ? name : mode
  const fix = `add --local; on a server, the pool's own spec decides, such as \`backend.embedded.${setting}\``
  const flag = name === 'strict' && !choice.strict ? '--no-strict' : flagOf(name)
  throw usageError(`${flag} needs --local`, fix)
}
