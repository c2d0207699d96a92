import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { LAST_RELEASE, openBaseline } from '../../../bench/support/baseline.ts'
import { needs } from '../../support/needs.ts'
import { NODE, ok, ROOT } from '../../support/run.ts'

/** Prints each command, and each of its options with a mark if it takes a value. */
const LIST = `
  async function list(entries, parent) {
    for (const { name, load } of entries) {
      const { options = [], subcommands = [] } = await load()
      console.log(parent, name)
      for (const { flags } of options)
        for (const flag of flags.match(/(?<!\\S)-[\\w-]+/g)) console.log(parent, name, flag, flags.includes('<'))
      await list(subcommands, parent + ' ' + name)
    }
  }
  await list((await import(process.argv[1])).COMMANDS, 'kobe')`

const spellingsIn = async (root: string) =>
  (await ok(NODE, ['--input-type=module', '--eval', LIST, join(root, 'src/cli/command-table.ts')])).split('\n')

test.runIf(needs('git-history'))(
  'every command and option of the last release is still there, unless the changelog says otherwise',
  async () => {
    const release = openBaseline(LAST_RELEASE)
    onTestFinished(release.remove)
    const [released, present] = await Promise.all([spellingsIn(release.root), spellingsIn(ROOT)])
    expect(released.filter((line) => !present.includes(line))).toEqual(['kobe node rotate --drain-timeout true'])
  },
)
