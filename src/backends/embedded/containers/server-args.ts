/**
 * Decides which of a pool's `cluster.serverArgs` are passed to the upstream control plane. The field is meant for k3s,
 * so it may contain any flag of k3s.
 */

import { apiServerFlagsOf, RESERVED_FLAGS } from '../../../api/api-server-flags.ts'

/** With this flag, k3s passes `NAME=VALUE` on to its API server. */
const K3S_FLAG = 'kube-apiserver-arg'

interface GivenFlag {
  /** The flag's name, or undefined for an argument that belongs to no flag. */
  readonly name: string | undefined
  readonly value: string | undefined
  /** The flag's position in the pool's `serverArgs`. */
  readonly index: number
}

export interface SortedArgs {
  /** The arguments for kube-apiserver, each in the form `--NAME=VALUE`. */
  readonly passed: string[]
  /** One warning for each reason why flags were ignored. The warnings contain no flag values, because those may be credentials. */
  readonly ignored: string[]
}

/**
 * Splits a pool's `serverArgs` into the arguments that kube-apiserver gets and warnings about the rest. `version` must
 * be an exact Kubernetes version.
 */
export function sortServerArgs(args: readonly string[], version: string): SortedArgs {
  const passed: string[] = []
  const namesByReason = new Map<string, Set<string>>()
  for (const given of parseFlags(args)) {
    // A flag given as `--kube-apiserver-arg` is not checked against Kobe's list of known flags, so that a pool can pass
    // one that is hidden or newer than the list.
    const isExplicit = given.name === K3S_FLAG
    const flag = isExplicit ? parseFlag(given.value ?? '', given.index) : given
    const reason = whyIgnored(flag, isExplicit, version)
    if (reason === undefined) passed.push(`--${flag.name}=${flag.value ?? true}`)
    else namesByReason.set(reason, (namesByReason.get(reason) ?? new Set<string>()).add(labelOf(flag)))
  }
  const ignored = [...namesByReason].map(
    ([reason, names]) => `backend embedded ignores ${[...names].join(', ')} in spec.cluster.serverArgs: ${reason}`,
  )
  return { passed, ignored }
}

const labelOf = ({ name, index }: GivenFlag): string => (name ? `--${name}` : `item ${index + 1}`)

function whyIgnored({ name, value }: GivenFlag, isExplicit: boolean, version: string): string | undefined {
  // A value must not contain a newline, because the node reads its arguments from a file with one on each line.
  if (!name || value?.includes('\n')) return 'write each flag as --NAME=VALUE, on one line'
  if (RESERVED_FLAGS.some((reserved) => reserved === name)) return "the cluster works only with Kobe's own value"
  if (isExplicit || apiServerFlagsOf(version).includes(name)) return undefined
  return `Kobe knows no such flag of kube-apiserver ${version} (--${K3S_FLAG}=NAME=VALUE passes any flag)`
}

/** Parses arguments into flags. A flag without `=` takes the next argument as its value, unless that argument is a flag too. */
function parseFlags(args: readonly string[]): GivenFlag[] {
  const flags: GivenFlag[] = []
  for (const [index, arg] of args.entries()) {
    const last = flags.at(-1)
    if (arg.startsWith('-')) flags.push(parseFlag(arg, index))
    else if (last?.name && last.value === undefined) flags.splice(-1, 1, { ...last, value: arg })
    else flags.push({ name: undefined, value: arg, index })
  }
  return flags
}

/** Parses one `--name=value` argument. Underscores in the name become hyphens, because Kubernetes' programs treat them alike. */
function parseFlag(text: string, index: number): GivenFlag {
  const [, name, value] = /^-{0,2}(\w[\w-]*)(?:=(.*))?$/s.exec(text.trim()) ?? []
  return { name: name?.replaceAll('_', '-'), value, index }
}
