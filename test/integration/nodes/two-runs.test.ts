/** A run keeps no state outside of its arguments. */
import { expect, test } from 'vitest'
import { runVirtually } from '../../support/harness/virtual-run.ts'
import { deployment } from '../../support/safeguards/hazard.ts'
import { runCell } from '../../support/safeguards/run-cell.ts'
import { WAYS } from '../../support/safeguards/ways.ts'

test('two runs work on two clusters at once, and the failure of one leaves the other alone', async () => {
  const begun = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const hazard = { chosen: 3, apps: [deployment('web', 3)], expects: () => ({ ends: 'either' as const }) }
  async function patch(cluster: number, exitCode: number) {
    const commands: string[] = []
    async function command(node: string): Promise<number> {
      commands.push(node)
      begun[cluster]!.resolve()
      await Promise.all(begun.map(({ promise }) => promise))
      return exitCode
    }
    const { actions } = await runCell(hazard, {
      ...WAYS.maintain,
      run(world) {
        world.stopOperator()
        return runVirtually(world, { command, options: { soak: '2s' } })
      },
    })
    return [commands.length, actions.at(-1)]
  }
  expect(await Promise.all([patch(0, 0), patch(1, 1)])).toEqual([
    [3, 'Succeeded'],
    [1, 'Failed'],
  ])
})
