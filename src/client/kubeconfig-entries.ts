/**
 * Adds a lease's entries to a parsed kubeconfig and removes them again. Entries are recognized by their content, since
 * the user may rename them or reuse their names. What the removal needs to know, such as the previous context, is
 * stored in an extension of the lease's cluster entry, which kubectl preserves.
 */
import { hash } from 'node:crypto'
import { omitUndefined } from '../base/omit-undefined.ts'

interface Memo {
  /** The context that was current before this lease was added. */
  readonly 'previous-context'?: string
  /** Whether the file must be kept when the lease is removed, because Kobe did not create it. */
  readonly 'keep-file'?: boolean
}

interface Entry {
  readonly name?: string
  readonly cluster?: {
    readonly server?: string
    readonly 'certificate-authority-data'?: string
    readonly extensions?: readonly { name?: string; extension?: Memo }[]
  }
  readonly user?: { readonly token?: string }
  readonly context?: { readonly cluster?: string; readonly user?: string }
}

export const LISTS = ['clusters', 'users', 'contexts'] as const

export type Kubeconfig = { readonly [List in (typeof LISTS)[number]]?: readonly Entry[] | null } & {
  readonly 'current-context'?: string | null
  readonly [other: string]: unknown
}

export interface LeaseMark {
  readonly id: string
  /**
   * The hash of the lease's token, from `tokenHashOf`, which identifies the user entry. Without it, the user entry is
   * the one with the same name as the lease's cluster entry.
   */
  readonly tokenHash?: string | undefined
  /** The hashes of the lease's replaced tokens, which the file may still have. */
  readonly formerHashes?: readonly string[] | undefined
}

const EXTENSION = 'kobe'

export const shortId = (id: string): string => id.replace(/^lease-/, '').slice(0, 8)

const hashOf = (entry: Entry | undefined): string => hash('sha256', String(entry?.user?.token))

export const tokenHashOf = (lease: Kubeconfig): string => hashOf(lease.users?.[0])

/** Finds the lease's cluster, user and context entries. Of several entries that match, it takes the one named after the lease. */
export function entriesOf(config: Kubeconfig, { id, tokenHash, formerHashes = [] }: LeaseMark) {
  const isNamed = ({ name }: Entry) =>
    name === id || (/^kobe-/.test(`${name}`) && `${name}-`.includes(`-${shortId(id)}-`))
  const pick = (list: readonly Entry[] | null | undefined, matches: (entry: Entry) => boolean) => {
    const found = (list ?? []).filter(matches)
    return found.find(isNamed) ?? (found.length === 1 ? found[0] : undefined)
  }
  const cluster = pick(config.clusters, (entry) => String(entry.cluster?.server).endsWith(`/${id}`))
  const user = pick(config.users, (entry) =>
    tokenHash === undefined
      ? cluster !== undefined && entry.name === cluster.name
      : [tokenHash, ...formerHashes].includes(hashOf(entry)),
  )
  const context = pick(config.contexts, (entry) => {
    const matches = [
      isNamed(entry),
      cluster !== undefined && entry.context?.cluster === cluster.name,
      user !== undefined && entry.context?.user === user.name,
    ]
    return matches.filter(Boolean).length >= 2
  })
  return { cluster, user, context }
}

function memoOf(entry: Entry | undefined): Memo {
  const extensions = entry?.cluster?.extensions
  return (Array.isArray(extensions) ? extensions.find((one) => one?.name === EXTENSION)?.extension : undefined) ?? {}
}

function withMemo(entry: Entry, memo: Memo): Entry {
  const { extensions = [], ...cluster } = entry.cluster ?? {}
  const own = Object.keys(memo).length === 0 ? [] : [{ name: EXTENSION, extension: memo }]
  const all = [...extensions.filter(({ name }) => name !== EXTENSION), ...own]
  return { ...entry, cluster: all.length === 0 ? cluster : { ...cluster, extensions: all } }
}

/**
 * Reports whether Kobe created the file, which is so if it has a lease's cluster entry without `keep-file`. Earlier
 * Kobe releases overwrote the whole file and wrote no extension, so their files count too.
 */
export const isMadeByKobe = ({ clusters }: Kubeconfig): boolean =>
  (clusters ?? []).some(
    (entry) =>
      /^(kobe|pool)-/.test(`${entry.name}`) &&
      /\/connect\/lease-/.test(`${entry.cluster?.server}`) &&
      memoOf(entry)['keep-file'] !== true,
  )

/** Adds the cluster, user and context of `lease` under a free name, and makes the context current. */
export function withLease(config: Kubeconfig, lease: Kubeconfig, stem: string, keepFile: boolean): Kubeconfig {
  const taken = new Set(LISTS.flatMap((list) => config[list] ?? []).map(({ name }) => name))
  let name = stem
  for (let n = 2; taken.has(name); n += 1) name = `${stem}-${n}`
  const memo = omitUndefined<Memo>({
    'previous-context': config['current-context'] || undefined,
    'keep-file': keepFile || undefined,
  })
  const context = { ...lease.contexts?.[0]?.context, cluster: name, user: name }
  return {
    ...config,
    clusters: [...(config.clusters ?? []), withMemo({ ...lease.clusters?.[0], name }, memo)],
    users: [...(config.users ?? []), { ...lease.users?.[0], name }],
    contexts: [...(config.contexts ?? []), { name, context }],
    'current-context': name,
  }
}

/**
 * Returns `config` without the lease's entries, and with the previous context restored if the lease's was current.
 * Returns the same object if it has no entry of the lease.
 */
export function withoutLease(config: Kubeconfig, mark: LeaseMark): Kubeconfig {
  const { cluster, user, context } = entriesOf(config, mark)
  if ((cluster ?? user ?? context) === undefined) return config
  const previous = memoOf(cluster)['previous-context']
  // `gone` is the name of the lease's context. If the user has already run `kubectl config delete-context`, the entry
  // is missing but current-context still names it. The name is then taken from the cluster entry.
  const gone =
    context?.name ?? (config.contexts?.some(({ name }) => name === cluster?.name) ? undefined : cluster?.name)
  const isGone = (name: unknown) => gone !== undefined && name === gone
  // A lease that was added later may have saved this lease's context as its previous context. That later lease inherits
  // this lease's previous context instead.
  const heirs = (config.clusters ?? []).filter(
    (entry) => entry !== cluster && isGone(memoOf(entry)['previous-context']),
  )
  const inherit = (entry: Entry) => withMemo(entry, omitUndefined({ ...memoOf(entry), 'previous-context': previous }))
  return omitUndefined({
    ...config,
    clusters: config.clusters && [
      ...config.clusters.filter((entry) => entry !== cluster && !heirs.includes(entry)),
      ...heirs.map(inherit),
    ],
    users: config.users?.filter((entry) => entry !== user) ?? config.users,
    contexts: config.contexts?.filter((entry) => entry !== context) ?? config.contexts,
    'current-context': isGone(config['current-context']) ? (previous ?? '') : config['current-context'],
  })
}

/** Reports whether the kubeconfig has nothing but the empty fields that Kobe and kubectl write. */
export const isEmpty = ({ apiVersion: _, kind: __, ...fields }: Kubeconfig): boolean =>
  Object.values(fields).every((value) => ['null', '""', '[]', '{}'].includes(JSON.stringify(value)))
