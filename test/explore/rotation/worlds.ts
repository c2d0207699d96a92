/**
 * A scenario runs in four variants: Kobe or a scaling group (`-asg`) creates the machines, with surge or without (`-0`). Those in which a
 * workload changes are large, and leave out the scaling group.
 */

import type { Need } from '../../simulate/nodes/apps.ts'
import { SERVICE_SCENARIOS } from '../services/scenarios.ts'
import type { RotationConfig } from './world.ts'

const TWO_AT_ONCE = { size: 3, operation: { maxSurge: 2, maxUnavailable: 2 } }
const CONTROL = { size: 3, type: 'control' } as const

const app = (need?: Need, home = 'n1') => ({ name: `app-${home}`, home, need })
const LARGE_PODS = [app('large'), app('large', 'n2')]

const SCENARIOS: Readonly<Record<string, Partial<RotationConfig>>> = {
  plain: { size: 3, ownNode: 'n1', disturbances: ['crash', 'timeout'] },
  freeze: { disturbances: ['freeze', 'cancel', 'crash'] },
  rollback: { disturbances: ['supersede', 'freeze', 'crash'] },
  capacity: { disturbances: ['noCapacity', 'cancel', 'crash'] },
  hasty: { faults: ['noCapacity'], disturbances: ['hastyUnfreeze', 'crash'] },
  image: { faults: ['badImage'], disturbances: ['supersede', 'crash'] },
  ignored: { faults: ['ignoresImage'], disturbances: ['crash'] },
  health: { disturbances: ['unhealthy', 'supersede'] },
  drain: { faults: ['drainBlocked'], disturbances: ['supersede', 'crash'] },
  skip: { faults: ['drainBlocked'], spec: { drain: { onTimeout: 'Skip' } } },
  refused: { faults: ['refusesTerminate'], disturbances: ['crash'] },
  killed: { size: 3, disturbances: ['kill'] },
  late: { disturbances: ['timeout', 'slow', 'crash'] },
  outage: { disturbances: ['providerDown', 'cancel'] },
  blind: { disturbances: ['apiDown', 'freeze'] },
  cordon: { operation: { cordonAllOld: true }, disturbances: ['freeze', 'noCapacity', 'cancel'] },
  pair: { ...TWO_AT_ONCE, disturbances: ['noCapacity'] },
  'pair-kill': { ...TWO_AT_ONCE, disturbances: ['kill'] },
  'pair-bad': { ...TWO_AT_ONCE, faults: ['badImage'], disturbances: ['supersede'] },
  control: { ...CONTROL, disturbances: ['crash', 'supersede'] },
  'ctl-slow': { ...CONTROL, disturbances: ['slow'] },
  'ctl-kill': { ...CONTROL, disturbances: ['kill'] },
  'ctl-full': { ...CONTROL, disturbances: ['noCapacity'] },
  'ctl-deny': { ...CONTROL, faults: ['refusesTerminate'] },
  etcd: { size: 3, type: 'etcd', disturbances: ['crash', 'unhealthy'] },
  pinned: { apps: [app('pinned')], disturbances: ['crash', 'hastyUnfreeze'] },
  large: { apps: LARGE_PODS, spec: { healthChecks: [{ name: 'apps', type: 'workloads' }] }, disturbances: ['crash'] },
  'large-all': { apps: LARGE_PODS, operation: { cordonAllOld: true } },
  small: { apps: LARGE_PODS, faults: ['smallMachines'], disturbances: ['crash'] },
  unknown: { apps: [app('unmodelled')], disturbances: ['crash'] },
  'unknown-last': { apps: [app('unmodelled', 'n2')] },
  volume: { apps: [app('volume', 'n2')], disturbances: ['crash'] },
  bound: { apps: [], disturbances: ['idleVolume', 'crash'] },
  tainted: { apps: [app()], faults: ['takesNoPods'], disturbances: ['supersede', 'crash'] },
  dead: { size: 3, apps: [app()], dead: ['n1', 'n2'], disturbances: ['crash'] },
  'dead-data': { apps: [app('volume')], dead: ['n1'] },
}

const WITH_SERVICE = Object.entries(SERVICE_SCENARIOS).map(
  ([name, { pair, mayFail: _restartsOnly, overrides, ...service }]): [string, Partial<RotationConfig>] => [
    `web-${name}`,
    {
      apps: [],
      service,
      disturbances: ['crash'],
      ...(pair && { ...TWO_AT_ONCE, spec: { pace: { canary: 'Off' } } }),
      ...(overrides && { operation: { overrides } }),
    },
  ],
)

export const ROTATION_WORLDS: readonly RotationConfig[] = [...Object.entries(SCENARIOS), ...WITH_SERVICE].flatMap(
  ([scenario, config]) =>
    (config.service?.changes ? [false] : [false, true]).flatMap((scalingGroup) => {
      const world = { size: 2, ...config, scalingGroup, name: `rotation-${scenario}${scalingGroup ? '-asg' : ''}` }
      return [world, { ...world, name: `${world.name}-0`, operation: { ...config.operation, maxSurge: 0 } }]
    }),
)
