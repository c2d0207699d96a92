/** Parses the command-line flags that envtest passes to kube-apiserver and etcd. */
import { Unsupported } from './setup.ts'

/** The values of each flag, in order, by its name without the leading dashes. */
export type Flags = ReadonlyMap<string, readonly string[]>

/** Reads `--name=value`, `--name value` and `--name`. */
export function parseFlags(args: readonly string[]): Flags {
  const flags = new Map<string, string[]>()
  const rest = [...args]
  while (rest.length > 0) {
    const [, name = '', attached] = /^-*([^=]*)(?:=(.*))?$/s.exec(rest.shift() ?? '') ?? []
    const value = attached ?? (rest[0]?.startsWith('-') ? undefined : rest.shift()) ?? 'true'
    flags.set(name, [...(flags.get(name) ?? []), value])
  }
  return flags
}

export const lastOf = (flags: Flags, name: string): string | undefined => flags.get(name)?.at(-1)

export const listOf = (flags: Flags, name: string): string[] =>
  (flags.get(name) ?? []).flatMap((value) => value.split(',')).filter((item) => item !== '')

export function required(flags: Flags, name: string): string {
  const value = lastOf(flags, name)
  if (!value) throw new Unsupported(`a server was started without --${name}`)
  return value
}
