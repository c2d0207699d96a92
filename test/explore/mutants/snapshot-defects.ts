/** Defects in the handling of golden members and their snapshots. */
import type { PlantedDefect } from './planted-defect.ts'

export const SNAPSHOT_DEFECTS: readonly PlantedDefect[] = [
  {
    name: 'members are restored from the snapshot of an old template',
    breaks: 'Snapshot',
    file: 'src/core/pool/snapshots/gather.ts',
    find: 'isCurrent(one, observed) &&',
    replace: '',
    worlds: ['snapshot-roll'],
  },
  {
    name: 'a golden member is set up from a template that came and went',
    breaks: 'Snapshot',
    file: 'src/controllers/instance/check-gates.ts',
    find: 'if (outdated !== undefined)',
    replace: 'if (false)',
    worlds: ['snapshot-back'],
  },
  {
    name: 'a snapshot outlives its golden member',
    breaks: 'Snapshot',
    file: 'src/controllers/instance/copy-member.ts',
    find: 'cluster.gone && snapshot &&',
    replace: 'false &&',
    worlds: ['small-snapshot-fail'],
  },
  {
    name: 'a member is offered although its restore failed',
    breaks: 'Snapshot',
    file: 'src/core/instance/snapshot.ts',
    find: "if (copy.state === 'Failed')",
    replace: 'if (false)',
    worlds: ['small-snapshot-fail'],
  },
]
