import { expect, it } from 'vitest'
import { TaskQueue } from './task-queue.ts'

it('runs other keys while a long task goes on, and repeats a task whose key was added meanwhile', async () => {
  const ended: string[] = []
  const queue = new TaskQueue(
    function* (key) {
      if (key === 'short') queue.add('long')
      while (key === 'long' && !ended.includes('short')) yield
      ended.push(key)
    },
    (error) => ended.push(String(error)),
  )
  for (const key of ['long', 'short', 'short']) queue.add(key)
  await expect.poll(() => ended).toEqual(['short', 'long', 'long'])
})
