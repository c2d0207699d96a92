/**
 * Runs an API server in a child process. The parent opens, closes and kills it. One process may open several servers in turn, and it exits
 * with its parent.
 */
import { type ControlPlane, startControlPlane } from '../../src/embedded-kubernetes/control-plane/index.ts'
import type { Answer, Order } from './server-orders.ts'

let controlPlane: ControlPlane | undefined

const tell = (answer: Answer): void => {
  process.send?.(answer)
}

async function follow(order: Order): Promise<Answer> {
  if (order.do === 'measure') {
    // Buffers are freed by the collection after the one that finds them dead.
    globalThis.gc?.()
    globalThis.gc?.()
    const { heapUsed, external } = process.memoryUsage()
    return { liveBytes: heapUsed + external }
  }
  if (order.do === 'close') {
    await controlPlane?.close()
    controlPlane = undefined
    return { closed: true }
  }
  // Defects are loaded only when the storm test itself is being tested.
  if (order.defect !== undefined) (await import('./defects.ts')).plant(order.defect)
  try {
    controlPlane = await startControlPlane({ ...order.options, onError: (error) => tell({ reported: textOf(error) }) })
    return { url: controlPlane.url }
  } catch (error) {
    return { refused: textOf(error), code: codeOf(error) }
  }
}

const textOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))

function codeOf(error: unknown): string {
  return typeof error === 'object' && error !== null && 'code' in error ? String(error.code) : 'none'
}

process.on('disconnect', () => process.exit())
process.on('message', (order: Order) => {
  follow(order).then(tell, (error: unknown) => tell({ refused: textOf(error), code: 'none' }))
})
