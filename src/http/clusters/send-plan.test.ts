import Fastify from 'fastify'
import { expect, onTestFinished, test } from 'vitest'
import { exchange } from '../../client/transport.ts'
import { keepingAlive } from './send-plan.ts'

async function serve(planning: () => Promise<object>): Promise<string> {
  const app = Fastify().get('/plan', (_request, reply) => keepingAlive(reply, planning(), 20))
  onTestFinished(() => app.close())
  return await app.listen({ host: '127.0.0.1', port: 0 })
}

test('a plan that takes long begins with spaces, and is valid JSON', async () => {
  const plan = Promise.withResolvers<object>()
  const response = await fetch(`${await serve(() => plan.promise)}/plan`)
  plan.resolve({ totalNodes: 5000 })
  expect(await response.text()).toMatch(/^ +\{"totalNodes":5000\}$/)
})

test('an early error has its status, and a late one never looks like a plan', async () => {
  const early = await serve(() => Promise.reject(new Error('early')))
  expect((await exchange({ endpoint: early, source: 'the test' }, { method: 'GET', path: '/plan' })).status).toBe(500)
  const plan = Promise.withResolvers<object>()
  const response = await fetch(`${await serve(() => plan.promise)}/plan`)
  plan.reject(new Error('late'))
  await expect(response.text()).rejects.toThrow()
})
