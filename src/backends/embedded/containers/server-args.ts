/** Which of a pool's `cluster.serverArgs` upstream's control plane gets. The field was made for k3s, so it may hold any flag of k3s. */

import { apiServerFlagsOf, RESERVED_FLAGS } from '../../../api/api-server-flags.ts'

/** With this flag, k3s passes `NAME=VALUE` on to its API server. */
const K3S_FLAG = 'kube-apiserver-arg'

interface GivenFlag {
  /** Undefined for an argument that belongs to no flag. */
  readonly name: string | undefined
  readonly value: string | undefined
  /** Its position in the pool's list. */
  readonly index: number
}

export interface SortedArgs {
  /** Each has the form `--NAME=VALUE`. */
  readonly passed: string[]
  /** One sentence for each reason. None has a value, because values may be credentials. */
  readonly ignored: string[]
}

/** `version` is an exact version of Kubernetes. */
export function sortServerArgs(args: readonly string[], version: string): SortedArgs {
  const passed: string[] = []
  const namesByReason = new Map<string, Set<string>>()
  for (const given of parseFlags(args)) {
    // The pool may name a flag that is hidden or newer than Kobe's list, so the API server judges this form itself.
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
  // A node reads one argument from each line of a file.
  if (!name || value?.includes('\n')) return 'write each flag as --NAME=VALUE, on one line'
  if (RESERVED_FLAGS.some((reserved) => reserved === name)) return "the cluster works only with Kobe's own value"
  if (isExplicit || apiServerFlagsOf(version).includes(name)) return undefined
  return `Kobe knows no such flag of kube-apiserver ${version} (--${K3S_FLAG}=NAME=VALUE passes any flag)`
}

/** A flag without `=` takes the next argument as its value, unless that is a flag too. */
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

/** Kubernetes' programs read an underscore in a name as a hyphen. */
function parseFlag(text: string, index: number): GivenFlag {
  const [, name, value] = /^-{0,2}(\w[\w-]*)(?:=(.*))?$/s.exec(text.trim()) ?? []
  return { name: name?.replaceAll('_', '-'), value, index }
}
