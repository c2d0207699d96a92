import { expect, test } from 'vitest'
import { splitWords } from './split-words.ts'

test.each([
  ['  ssh {node}\ttest -f /a ', ['ssh', '{node}', 'test', '-f', '/a']],
  [`ssh x 'a; echo "$?"' "it's \\"b\\" \\n" c\\ d ''`, ['ssh', 'x', 'a; echo "$?"', `it's "b" \\n`, 'c d', '']],
  [`a'b c'"d" $HOME *`, ['ab cd', '$HOME', '*']],
  [`ssh 'open`, undefined],
  ['ends\\', undefined],
])('%s', (line, words) => {
  expect(splitWords(line)).toEqual(words)
})
