import { join } from 'node:path'
import { expect, test } from 'vitest'
import { NODE, ok, ROOT } from '../run.ts'

test('the lag mode changes the pool controller, and delays the events of a cache without reordering them', async () => {
  const script = `
    import { registerHooks } from 'node:module'
    const seen = { least: '', events: [] }
    registerHooks({
      load(url, context, next) {
        const loaded = next(url, context)
        if (url.endsWith('pool/controller.ts')) seen.least = /least: (\\d+)/.exec(loaded.source)[1]
        return loaded
      },
    })
    await import('./src/controllers/pool/controller.ts')
    const { createReflector } = await import('./src/kube/cache/reflector.ts')
    const { systemClock: clock } = await import('./src/kube/clock.ts')
    const stop = new AbortController()
    const client = {
      list: async () => ({ items: [], resourceVersion: '1' }),
      async *watch() {
        for (const resourceVersion of ['2', '3']) yield { type: 'ADDED', object: { metadata: { resourceVersion } }, at: Date.now() }
      },
    }
    const event = ({ object, at }) => {
      if (seen.events.push([object.metadata.resourceVersion, Date.now() - at >= 100]) === 2) stop.abort()
    }
    const options = { client, clock, type: { group: 'kobe.kunobi.ninja' }, random: Math.random }
    await createReflector(options, { replaceAll() {}, event, hooks: {} }).run(stop.signal)
    console.log(JSON.stringify(seen))`
  const args = [`--import=${join(import.meta.dirname, 'preload.mjs')}`, '--input-type=module', '--eval', script]
  expect(JSON.parse(await ok(NODE, args, { cwd: ROOT, env: { NODE_OPTIONS: '' } }))).toEqual({
    least: '1000',
    events: [
      ['2', true],
      ['3', true],
    ],
  })
})
