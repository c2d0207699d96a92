/** Defects in the held upgrade, the fallback, the pause and the undo. */
import type { PlantedDefect } from './planted-defect.ts'

export const TEMPLATE_DEFECTS: readonly PlantedDefect[] = [
  {
    name: 'a Ready member proves its template although its workloads do not start',
    breaks: 'Hold',
    file: 'src/core/pool/proof.ts',
    find: 'haveStarted(spec, workloads, excused)',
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
  {
    name: 'an upgrade is complete once jobs have used up the old members',
    breaks: 'Result',
    file: 'src/core/pool/upgrade.ts',
    find: 'pending.length > 0 || isUnproven',
    replace: 'pending.length > 0',
    worlds: ['held-leased'],
  },
  {
    name: 'an idle member of an undone revision is handed out',
    breaks: 'Undo',
    file: 'src/core/lease/candidates.ts',
    find: ' || whyWithdrawn(pool.status, status?.specHash)',
    replace: '',
    worlds: ['undo-leased'],
  },
  {
    name: 'a paused pool tries the template that waits',
    breaks: 'Pause',
    file: 'src/core/pool/target.ts',
    find: ' && !awaitsResume(facts)',
    replace: '',
    worlds: ['small-undo'],
  },
  {
    name: 'a paused pool hands out members of a later revision',
    breaks: 'Pause',
    file: 'src/core/lease/candidates.ts',
    find: ' || whyWithdrawn(pool.status, status?.specHash)',
    replace: '',
    worlds: ['pause-leased'],
  },
]
