/**
 * Answers `kobe __complete <words>`, which shells call for tab completion. The output has kubectl's plugin format: one
 * `value<tab>description` per line, then `:4` (offer no files) or `:0` (let the shell offer files). After an error, no
 * candidates are printed.
 */

import { printable } from '../../../base/control-characters.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { createApi, type KobeApi, type LeaseSummary } from '../../../client/api.ts'
import { configFiles, resolveTarget, type TargetFlags } from '../../../client/target.ts'
import { type Environment, readEnvironment } from '../../../config.ts'
import type { CliIo } from '../../cli-io.ts'
import { COMMANDS } from '../../command-table.ts'
import type { ValueKind } from '../../define-command.ts'
import { isActive } from '../../leases/find-lease.ts'
import { type Candidate, complete, type GivenOptions, type NameLookup } from './candidates.ts'

/** How long completion waits for Kobe's API. It is short, because the user's shell is blocked until the answer comes. */
const TIMEOUT_MS = 2_000

export async function answerCompletion({ argv, env, cwd, stdout }: CliIo): Promise<number> {
  const answer = await complete(argv.slice(1), COMMANDS, namesFrom(readEnvironment(env), cwd)).catch(() => [])
  const lines = answer === 'files' ? [] : answer.map(lineOf)
  stdout.write(`${[...lines, answer === 'files' ? ':0' : ':4'].join('\n')}\n`)
  return 0
}

function lineOf({ value, description }: Candidate): string {
  return description === undefined ? printable(value) : `${printable(value)}\t${printable(description)}`
}

function namesFrom(env: Environment, cwd: string): NameLookup {
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  return async (kind, given, values) => {
    if (kind === 'target') {
      const files = await configFiles(env, cwd)
      return files.flatMap(({ targets }) =>
        Object.entries(targets).map(([value, { endpoint }]) => ({ value, description: endpoint })),
      )
    }
    const api = createApi(await resolveTarget(flagsOf(given), env, cwd), { patienceMs: 0 })
    return await NAMES[kind](api, signal, values[0])
  }
}

const flagsOf = (given: GivenOptions): TargetFlags =>
  omitUndefined({
    endpoint: given['--endpoint'],
    target: given['--target'],
    tokenFile: given['--token-file'],
    ca: given['--ca'],
  })

async function pools(api: KobeApi, signal: AbortSignal): Promise<readonly Candidate[]> {
  const all = await api.call('listPools', {}, { signal })
  return all.map(({ name, phase, ready }) => ({ value: name, description: `${phase ?? 'Unknown'}, ${ready} ready` }))
}

type NamesOfApi = (api: KobeApi, signal: AbortSignal, first: string | undefined) => Promise<readonly Candidate[]>

async function clusters(api: KobeApi, signal: AbortSignal): Promise<readonly Candidate[]> {
  const answer = await api.call('listClusters', {}, { signal })
  return answer.clusters.map(({ name, state }) => ({ value: name, description: state }))
}

/**
 * Returns the names of clusters, then of node operations. Clusters come first, because users usually refer to an
 * operation by its cluster.
 */
async function operations(api: KobeApi, signal: AbortSignal): Promise<readonly Candidate[]> {
  const [held, answer] = await Promise.all([clusters(api, signal), api.call('listOperations', {}, { signal })])
  const own = answer.operations.map(({ name, type, phase, cluster }) => ({
    value: name,
    description: `${type} of ${cluster}, ${phase}`,
  }))
  return [...held, ...own]
}

/** Returns the node groups and group types of the cluster that was named earlier on the command line. */
async function groups(api: KobeApi, signal: AbortSignal, name = ''): Promise<readonly Candidate[]> {
  const cluster = await api.call('getCluster', { params: { name } }, { signal })
  const types = [...new Set(cluster.groups.map(({ type }) => type))]
  const named = cluster.groups.map((group) => ({ value: group.name, description: `group of type ${group.type}` }))
  const taken = new Set(named.map(({ value }) => value))
  const others = types.filter((type) => !taken.has(type))
  return [...named, ...others.map((value) => ({ value, description: `every group of type ${value}` }))]
}

/** Returns the IDs and aliases of the active leases. */
async function leases(api: KobeApi, signal: AbortSignal): Promise<readonly Candidate[]> {
  return candidatesOf((await api.call('listLeases', {}, { signal })).filter(isActive))
}

/** Returns the IDs and aliases of all leases. Ended leases come first, because only they have diagnostics. */
async function anyLeases(api: KobeApi, signal: AbortSignal): Promise<readonly Candidate[]> {
  const all = await api.call('listLeases', {}, { signal })
  return candidatesOf(all.toSorted((left, right) => Number(isActive(left)) - Number(isActive(right))))
}

function candidatesOf(leases: readonly LeaseSummary[]): readonly Candidate[] {
  return leases.flatMap(({ id, alias, profile, phase }) => {
    const description = `${phase}, from ${profile}`
    return [...(alias === undefined ? [] : [{ value: alias, description }]), { value: id, description }]
  })
}

const NAMES: Readonly<Record<Exclude<ValueKind, 'file' | 'target'>, NamesOfApi>> = {
  pool: pools,
  lease: leases,
  'any-lease': anyLeases,
  cluster: clusters,
  operation: operations,
  group: groups,
}
