import { expect, test } from 'vitest'
import { admitPriority, NO_CLASSES } from './priority-classes.ts'

test('a class with the name of a property of every object does not exist', () => {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec: { priorityClassName: 'constructor' } }
  expect(() => admitPriority(pod as never, NO_CLASSES)).toThrow('no PriorityClass with name constructor was found')
})
