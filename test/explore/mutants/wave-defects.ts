/** Defects to plant in a round. Each trips one rule of the judge of the waves, in the campaign of the seed in `worlds`. */
import type { PlantedDefect } from './planted-defect.ts'

export const WAVE_DEFECTS: readonly PlantedDefect[] = [
  {
    name: 'a bake time is over at once',
    breaks: 'Gate',
    file: 'src/core/maintain/rounds/plan-round.ts',
    find: 'momentOf(bakesFrom, -bakeMs) + bakeMs',
    replace: '0',
    worlds: ['14'],
  },
  {
    name: 'a freeze holds only its own cluster',
    breaks: 'Stop',
    file: 'src/core/maintain/rounds/plan-round.ts',
    find: 'one.freeze !== undefined && one.mark?.number === observed.round.number',
    replace: 'false',
    worlds: ['34'],
  },
  {
    name: 'a proof is not stored',
    breaks: 'Once',
    file: 'src/core/maintain/rounds/round-mark.ts',
    find: 'mark.provenAt === undefined && own.some(',
    replace: 'mark.isFinished === true && mark.provenAt === undefined && own.some(',
    worlds: ['35'],
  },
  {
    name: 'an approval opens no wave',
    breaks: 'Arrival',
    file: 'src/core/maintain/rounds/decisions.ts',
    find: 'roundStart === round.roundStart &&',
    replace: 'false &&',
    worlds: ['9'],
  },
  {
    name: 'the end of the time counts as the end of the round',
    breaks: 'Truth',
    file: 'src/runs/rounds/end-round.ts',
    find: "end.isDone ? { verdict: 'Succeeded' }",
    replace: "true ? { verdict: 'Succeeded' }",
    worlds: ['35'],
  },
  {
    name: 'a rejection holds nothing',
    breaks: 'NoEscape',
    file: 'src/core/maintain/rounds/decisions.ts',
    find: 'isAbout(one, round) && holds(one, round)',
    replace: 'false',
    worlds: ['31'],
  },
  {
    name: 'a round is never too old',
    breaks: 'NoStarving',
    file: 'src/runs/rounds/round.ts',
    find: 'round.isAppliedOnce || !begun.some(',
    replace: 'true || !begun.some(',
    worlds: ['37'],
  },
  {
    name: 'the first restart of a bake time rejects the command',
    breaks: 'NoNeedlessPerson',
    file: 'src/core/maintain/rounds/judge-bake.ts',
    find: 'const MAX_RESTARTS = 2',
    replace: 'const MAX_RESTARTS = 0',
    worlds: ['18'],
  },
]
