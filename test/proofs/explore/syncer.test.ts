import { expect, test } from 'vitest'
import { explore } from '../../explore/engine/explore.ts'
import { SYNCER_WORLDS, syncerModel } from '../../explore/syncer/syncer-model.ts'

/** The other worlds are for `npm run explore -- syncer`. */
test.for([
  ['a crash after any write leaves nothing behind, and no pod runs beside its predecessor', 'crash'],
  ['a pod that the host evicts or loses ends in the guest', 'host-crash'],
  ['a Job sees a final phase', 'job'],
  ['stale caches and lost answers delete nothing that lives', 'lag'],
  ['an empty store deletes nothing', 'empty-store'],
  ['a lost claim gets no empty volume', 'claim-lost'],
])('%s', async ([, world]) => {
  const config = SYNCER_WORLDS.find(({ name }) => name === `syncer-${world}`)!
  expect(await explore(syncerModel(config), { maxStates: 20_000 })).toMatchObject({ violations: [], converges: true })
})
