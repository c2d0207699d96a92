import { expect, test } from 'vitest'
import { explore } from '../../explore/engine/explore.ts'
import { rotationModel } from '../../explore/rotation/rotation-model.ts'
import { ROTATION_WORLDS } from '../../explore/rotation/worlds.ts'

/** The other worlds are for `npm run explore -- rotation`. */
test.for([
  ['a hard failure freezes once, and deleting the freeze resumes', 'hasty-0'],
  ['a rollback cleans up after an image that never boots', 'image-asg'],
  ['control nodes leave etcd first, and quorum holds', 'ctl-full'],
  ['a machine that somebody else terminates is survived', 'killed-asg'],
  ['a replacement that is outdated too freezes', 'ignored'],
  ['a node with local data is kept, and the others are replaced', 'volume'],
  ['a pod without room on the replacement stays where it is', 'small'],
])('%s', async ([, world]) => {
  const config = ROTATION_WORLDS.find(({ name }) => name === `rotation-${world}`)!
  expect(await explore(rotationModel(config), { maxStates: 10_000 })).toMatchObject({ violations: [], converges: true })
})
