/** Plants the defect whose rule is the argument, judges its months, and prints the rules that they violate. */
import { NIGHT_DEFECTS } from '../mutants/night-defects.ts'
import { plant } from '../mutants/plant.ts'

const defect = NIGHT_DEFECTS.find(({ breaks }) => breaks === process.argv[2])!
const requirePlanted = plant(defect)
// The product has to be loaded after the hook that changes it.
const { runNights } = await import('./run-nights.ts')
requirePlanted()
await runNights({ seeds: defect.worlds.map(Number), trace: false, json: true })
