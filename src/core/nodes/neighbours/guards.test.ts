import { expect, test } from 'vitest'
import { aMember } from '../../../../test/support/fixtures/node-builders.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { guardsOf, unguardNode } from './guards.ts'

const { scaleDownDisabled, scaleDownDisabledBy } = Annotation

test.each([
  ['our annotation goes', { [scaleDownDisabled]: 'true', [scaleDownDisabledBy]: 'kobe-operator' }, true],
  ["somebody else's stays", { [scaleDownDisabled]: 'true' }, false],
  ['a record whose annotation was removed by hand goes too', { [scaleDownDisabledBy]: 'kobe-operator' }, true],
])('at the end of an operation, %s', (_, annotations, isRemoved) => {
  const { node } = aMember('w1', {
    node: { annotations, guards: guardsOf({ metadata: { name: 'w1', uid: 'w1', annotations } }) },
  })
  expect(unguardNode(node!)).toEqual(isRemoved ? expect.objectContaining({ remove: ['scaleDown'] }) : undefined)
})
