/** Defects to plant in a round. Each trips one rule of the judge of the waves, in the campaign of the seed in `worlds`. */
import type { PlantedDefect } from './planted-defect.ts'

export const WAVE_DEFECTS: readonly PlantedDefect[] = [
  {
    name: 'a bake time is over at once',
    breaks: 'Gate',
    file: 'src/core/maintain/rounds/plan-round.ts',
    find: 'momentOf(bakesFrom, -bakeMs) + bakeMs',
    replace: '0',
    worlds: ['55'],
  },
  {
    name: 'a freeze holds only its own cluster',
    breaks: 'Stop',
    file: 'src/core/maintain/rounds/plan-round.ts',
    find: 'one.freeze !== undefined && one.mark?.number === observed.round.number',
    replace: 'false',
    worlds: ['42'],
  },
  {
    name: 'a proof is not stored',
    breaks: 'Once',
    file: 'src/core/maintain/rounds/round-mark.ts',
    find: 'mark.provenAt === undefined && own.some(',
    replace: 'mark.isFinished === true && mark.provenAt === undefined && own.some(',
    worlds: ['50'],
  },
  {
    name: 'a former failure of a later wave holds the first wave',
    breaks: 'Arrival',
    file: 'src/core/maintain/rounds/plan-round.ts',
    find: 'index === member.index && (isWorking',
    replace: '(isWorking',
    worlds: ['1'],
  },
  {
    name: 'the end of the time counts as the end of the round',
    breaks: 'Truth',
    file: 'src/runs/rounds/end-round.ts',
    find: "end.isDone ? { verdict: 'Succeeded' }",
    replace: "true ? { verdict: 'Succeeded' }",
    worlds: ['15'],
  },
]
