import { expect, test } from 'vitest'
import { freePorts } from './real-pair.ts'

test('freePorts never returns a port twice, even if no program listens on it yet', async () => {
  const ports = []
  for (let call = 0; call < 200; call += 1) ports.push(...(await freePorts()))
  expect(new Set(ports).size).toBe(400)
})
