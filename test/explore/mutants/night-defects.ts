/** Defects to plant in a scheduled run. Each trips one rule of the judge of the nights, in the month of the seed in `worlds`. */
import type { PlantedDefect } from './planted-defect.ts'

export const NIGHT_DEFECTS: readonly PlantedDefect[] = [
  {
    name: 'a run that its window ends says that it has succeeded',
    breaks: 'Truth',
    file: 'src/core/maintain/end/ending.ts',
    find: "endsWithWindow ? 'WindowEnded'",
    replace: "endsWithWindow ? 'Done'",
    worlds: ['6'],
  },
  {
    name: 'a stuck run does not name the nodes that have become due',
    breaks: 'NoSilence',
    file: 'src/core/maintain/end/account.ts',
    find: 'dueNow(record, observed).filter((name) => !named.has(name))',
    replace: '[]',
    worlds: ['2657'],
  },
  {
    name: 'the end of the window stops nothing',
    breaks: 'NoHarm',
    file: 'src/runs/session.ts',
    find: '{ until: next.end, endsWithWindow: true }',
    replace: '{ until }',
    worlds: ['6'],
  },
  {
    name: 'a success counts for ever',
    breaks: 'Progress',
    file: 'src/core/maintain/receipts/receipts.ts',
    find: 'olderThan === undefined ? 0 :',
    replace: 'true ? 0 :',
    worlds: ['6'],
  },
  {
    name: 'a night that its window ends pages somebody',
    breaks: 'NoFalseAlarm',
    file: 'src/core/maintain/end/ending.ts',
    find: '!hasProgress && !onlyWaits',
    replace: 'true',
    worlds: ['6'],
  },
  {
    name: 'the printed line has only the options that its advice adds',
    breaks: 'AdviceWorks',
    file: 'src/cli/commands/node/maintain/way-out.ts',
    find: '!spent.includes(name)',
    replace: "name !== 'window' && !spent.includes(name)",
    worlds: ['34'],
  },
  {
    name: 'a start before the window does not wait',
    breaks: 'NoNeedlessPerson',
    file: 'src/runs/session.ts',
    find: 'MAX_WINDOW_WAIT_MS = 600_000',
    replace: 'MAX_WINDOW_WAIT_MS = 0',
    worlds: ['19'],
  },
]
