/** The commands of `kobe pool`, as the HTTP API carries them out. */

import type { PoolStatus } from '../../../src/api/v1alpha1/pool-status.ts'
import { observeApplied } from '../../../src/controllers/pool/observe.ts'
import { planCommand, withHistory } from '../../../src/core/pool/revisions/commands.ts'
import { sameStatus } from '../../../src/core/status-equality.ts'
import type { Command } from './config.ts'
import { controllerDeps } from './controller-deps.ts'
import { Session } from './session.ts'
import { hashOf, type World } from './world.ts'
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
    const promised = promisedAfter(name, world, hashOf(observed.pool), status)
    yield [name, updatePool({ ...world, promised }, {}, (stored) => ({ ...stored, status })).world]
  }
}

function promisedAfter(name: Command, { promised }: World, hashBefore: string, status: PoolStatus): World['promised'] {
  const only = status.revisions?.find(({ number }) => number === status.pause?.revision)?.specHash
  if (name === 'undo') return { only, never: hashBefore }
  return { only, never: name === 'clear' ? undefined : promised?.never }
}
