import { type AddressInfo, createServer } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { listen } from './listen.ts'

async function portOf(port: number): Promise<number> {
  const server = createServer()
  await listen(server, { host: '127.0.0.1', port, keepsPort: true })
  onTestFinished(() => server[Symbol.asyncDispose]())
  return (server.address() as AddressInfo).port
}

test('servers that start together each keep a port that the system does not hand out', async () => {
  const ports = await Promise.all(Array.from({ length: 20 }, () => portOf(0)))
  expect(new Set(ports).size).toBe(20)
  expect(ports.filter((port) => port < 20_000 || port >= 30_000)).toEqual([])
})

test('a given port that is taken is an error, and no other port is chosen', async () => {
  await expect(portOf(await portOf(0))).rejects.toMatchObject({ code: 'EADDRINUSE' })
})
