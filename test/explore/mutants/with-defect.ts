/** Takes `nights` or `waves` and a rule. It plants the defect of that rule, and prints the rules that its seeds violate. */
import { NIGHT_DEFECTS } from './night-defects.ts'
import { plant } from './plant.ts'
import { WAVE_DEFECTS } from './wave-defects.ts'

const [subject, rule, ...seeds] = process.argv.slice(2)
const defect = (subject === 'nights' ? NIGHT_DEFECTS : WAVE_DEFECTS).find(({ breaks }) => breaks === rule)!
const requirePlanted = plant(defect)
// The product has to be loaded after the hook that changes it.
const run =
  subject === 'nights'
    ? (await import('../nights/run-nights.ts')).runNights
    : (await import('../waves/run-waves.ts')).runWaves
const { nights } = defect as { nights?: number }
await run({ nights, seeds: (seeds.length > 0 ? seeds : defect.worlds).map(Number), trace: false, json: true })
// The CLI loads a command only when a line names it.
requirePlanted()
