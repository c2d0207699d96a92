/** Defects in the held upgrade and the fallback. */
import type { PlantedDefect } from './planted-defect.ts'

export const TEMPLATE_DEFECTS: readonly PlantedDefect[] = [
  {
    name: 'a Ready member proves its template although its workloads do not start',
    breaks: 'Hold',
    file: 'src/core/pool/proof.ts',
    find: 'haveStarted(spec, member.workloads, excused)',
    replace: 'true',
    worlds: ['small-held'],
  },
  {
    name: 'a member of an unproven template is leased under a fallback',
    breaks: 'Fallback',
    file: 'src/core/instance/creating.ts',
    find: 'awaitWorkloads(observed, now) ?? ',
    replace: '',
    worlds: ['fallback-crash'],
  },
  {
    name: 'a member of the fallback gets the addons of the new template',
    breaks: 'Template',
    file: 'src/core/instance/step.ts',
    find: 'observed.template?.spec ?? ',
    replace: '',
    worlds: ['fallback-crash'],
  },
  {
    name: 'a Creating member of the fallback is recycled for drift',
    breaks: 'Fallback',
    file: 'src/core/pool/rules/rule-3-drifted-creating.ts',
    find: ' && !member.fallback',
    replace: '',
    worlds: ['small-fallback'],
  },
]
