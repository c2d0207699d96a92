import { expect, test } from 'vitest'
import { anInstance, aPool, type InstanceOptions, SNAPSHOTS_ON } from '../../../test/support/fixtures/builders.ts'
import { installsOf } from './snapshot.ts'

const settings = SNAPSHOTS_ON
const addons = [{ name: 'crds', manifest: '' }]
const bootstraps = ['keys', 'seed', 'password'].map((name) => ({ name, params: {}, everyMember: name !== 'seed' }))

test.each<[string, InstanceOptions, string[]]>([
  ['a fresh member installs everything', {}, ['crds', 'keys', 'seed', 'password']],
  ['a golden member skips the last bootstraps for every member', { golden: { settings } }, ['crds', 'keys', 'seed']],
  [
    'a restored member runs only the bootstraps for every member',
    { restore: { from: { name: 'golden', uid: 'uid' }, settings } },
    ['keys', 'password'],
  ],
])('%s', (_name, options, names) => {
  const pool = aPool({ addons, bootstraps })
  const installs = installsOf({ instance: anInstance(options), pool: { state: 'found', pool } })
  expect([...installs.addons, ...installs.bootstraps].map(({ name }) => name)).toEqual(names)
})
