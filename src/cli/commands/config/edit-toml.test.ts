import { parse } from 'smol-toml'
import { expect, test } from 'vitest'
import { editToml } from './edit-toml.ts'

test('comments stay with their keys, and a # in a string is no comment', () => {
  const before = `# Ask the platform team.
[targets.ci] # shared
# Behind the VPN.
endpoint = "http://old/#top" # since May

# To be retired.
[targets.old]
endpoint = 'http://x'
# The end.
`
  const value = {
    current_target: 'ci',
    targets: { ci: { endpoint: 'http://new/#a' }, lab: { endpoint: 'http://lab' } },
  }
  const after = editToml(before, value)
  expect(parse(after)).toEqual(value)
  expect(after).toBe(`current_target = "ci"

# Ask the platform team.
[targets.ci] # shared
# Behind the VPN.
endpoint = "http://new/#a" # since May

[targets.lab]
endpoint = "http://lab"
# To be retired.
# The end.
`)
})
