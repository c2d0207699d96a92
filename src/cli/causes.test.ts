import { expect, test } from 'vitest'
import { repeats } from './causes.ts'

const CAUSE = 'somebody uncordoned a node in progress: worker-1'

test.each([
  [`frozen: ${CAUSE}`, CAUSE, true],
  [`${CAUSE}. To continue, fix it`, CAUSE, true],
  [CAUSE, `${CAUSE}; more`, true],
  [`${CAUSE} after 9 s`, `${CAUSE} after 3 s`, true],
  [`${CAUSE} (with a pod)`, CAUSE, false],
  [`${CAUSE}0`, CAUSE, false],
  [CAUSE, `${CAUSE}0`, false],
])('"%s" after "%s" is a repetition: %s', (message, told, expected) => {
  expect(repeats(message, [told])).toBe(expected)
})
