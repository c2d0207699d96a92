/** The commands of `kobe pool`, as the HTTP API carries them out. */

import type { PoolStatus } from '../../../src/api/v1alpha1/pool-status.ts'
import { observeApplied } from '../../../src/controllers/pool/observe.ts'
import type { PoolObserved } from '../../../src/core/pool/observed.ts'
import { planCommand, withHistory } from '../../../src/core/pool/revisions/commands.ts'
import { sameStatus } from '../../../src/core/status-equality.ts'
import type { Command } from './config.ts'
import { controllerDeps } from './controller-deps.ts'
import { Session } from './session.ts'
import { blame, contentOf, type Promised, type World } from './world.ts'
import { updatePool } from './writes.ts'

export function* commands(world: World): Generator<[Command, World]> {
  const { pool, now } = world
  if (pool === undefined) return
  const observed = observeApplied(controllerDeps(new Session(world, {}), 'command'), { satisfied: () => true }, pool)
  for (const name of world.config.commands ?? []) {
    const decision = planCommand(observed, name === 'clear' ? { verb: 'undo', clear: true } : { verb: name }, now)
    if ('refusal' in decision) continue
    const status = withHistory(pool.status, decision.history) as PoolStatus
    if (sameStatus(status, pool.status)) continue
    const promised = name === 'undo' ? promisedByUndo(world, observed, status) : promisedAfter(name, world, status)
    const next = updatePool({ ...world, promised }, {}, (stored) => ({ ...stored, status })).world
    const isRepeated = name === 'undo' && observed.pinned !== undefined && status.revision !== pool.status?.revision
    yield [name, blame(next, !isRepeated, 'Undo: a repeated undo discards another revision')]
  }
}

const pausedHash = (status: PoolStatus): string | undefined =>
  status.revisions?.find(({ number }) => number === status.pause?.revision)?.specHash

const promisedAfter = (name: Command, { promised }: World, status: PoolStatus): Promised => ({
  ...(name === 'clear' ? {} : promised),
  only: pausedHash(status),
})

function promisedByUndo(world: World, { pool, specHash, pinned }: PoolObserved, status: PoolStatus): Promised {
  if (pinned !== undefined || specHash.state !== 'known') return promisedAfter('undo', world, status)
  const target = status.revisions?.find(({ number }) => number === status.revision)?.template ?? ''
  const version = target.replaceAll('+', '')
  const undone = pool.spec.cluster.version
  return {
    only: pausedHash(status),
    never: target === specHash.digest ? undefined : specHash.hash,
    neverAddon: version === undone ? undefined : undone,
    endsWithShared: target !== version + contentOf(world.shared),
  }
}
