import { expect, it } from 'vitest'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { createMemoryKube } from '../../../test/support/fakes/memory-kube.ts'
import { CONFIG_MAPS } from '../../api/builtin/core.ts'
import { createInformer } from '../cache/informer.ts'
import { silentLog } from '../log.ts'
import { createController } from './controller.ts'

const HOUR_MS = 3_600_000

it('keeps no timer for a deleted subject, unless `forget` asks for one', async () => {
  await using cleanup = new AsyncDisposableStack()
  const kube = createMemoryKube()
  const clock = new FakeClock()
  const subjects = createInformer(kube, CONFIG_MAPS)
  const passes: string[] = []
  const controller = createController(
    { clock, log: silentLog },
    {
      name: 'maps',
      subjects,
      reconcile(_subject, key) {
        passes.push(`reconcile ${key}`)
        return { requeueAfterMs: HOUR_MS }
      },
      forget(key) {
        passes.push(`forget ${key}`)
        return { requeueAfterMs: key === 'n/remembered' ? HOUR_MS : undefined }
      },
    },
  )
  for (const name of ['kept', 'deleted', 'remembered'])
    await kube.create(CONFIG_MAPS, { metadata: { namespace: 'n', name } })
  const stopping = new AbortController()
  const running = controller.run(stopping.signal)
  cleanup.defer(async () => {
    stopping.abort()
    await Promise.all([running, subjects.stopped()])
  })
  await subjects.start(stopping.signal)
  await expect.poll(() => passes).toHaveLength(3)
  for (const name of ['deleted', 'remembered']) await kube.delete(CONFIG_MAPS, { namespace: 'n', name })
  await expect.poll(() => passes).toHaveLength(5)

  await clock.advance(HOUR_MS)

  expect(passes.slice(5).sort()).toEqual(['forget n/remembered', 'reconcile n/kept'])
})
