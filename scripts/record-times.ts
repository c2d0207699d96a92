/**
 * `npm run test:record [-- NAME...] [FILE.json]` records the times that tests took in this checkout, or those in the file of another
 * checkout on this machine. With names, it renews only the test files whose path contains one of them.
 */
import { addTimes, MEASURED, noTimes, RECORD, readTimes, scaleTimes } from './tests/times.ts'

/** The reference machine is the one on which `sampleMs` returns this. A change to either needs a new record and budget. */
const REFERENCE_MS = 25
const SAMPLES = 150

/** Returns the processor time of fixed work that resembles that of the tests: it allocates, serialises and parses objects. */
function sampleMs(): number {
  const before = process.threadCpuUsage()
  let objects = Array.from({ length: 200 }, (_, index) => ({ metadata: { name: `pod-${index}` }, ports: [index] }))
  for (let round = 0; round < 50; round++) objects = structuredClone(JSON.parse(JSON.stringify(objects)))
  const { user, system } = process.threadCpuUsage(before)
  return (user + system) / 1000
}

/** The quickest sample counts, because other work on the machine only ever adds time. */
const speedOfThisMachine = (): number => REFERENCE_MS / Math.min(...Array.from({ length: SAMPLES }, sampleMs))

const { paths: [path = MEASURED] = [], names = [] } = Object.groupBy(process.argv.slice(2), (word) =>
  word.endsWith('.json') ? 'paths' : 'names',
)
const measured = readTimes(path)
const files = Object.entries(measured.files)
const unknown = names.find((name) => !files.some(([file]) => file.includes(name)))

if (files.length === 0 || unknown !== undefined) {
  console.error(`${path} has no time for ${unknown ?? 'any file'}. Run the tests first; only a whole pass is timed.`)
  process.exitCode = 2
} else {
  const named = Object.fromEntries(files.filter(([file]) => names.some((name) => file.includes(name))))
  const speed = speedOfThisMachine()
  addTimes(RECORD, scaleTimes(names.length === 0 ? measured : { ...noTimes(), files: named }, speed))
  console.log(`This machine has ${speed.toFixed(2)} times the reference speed. Commit the scaled times in ${RECORD}.`)
}
