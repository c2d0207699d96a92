/** Lists the built-in kinds whose fields can cause a warning. Every embedded API server loads this file, so keep it small. */
import type { Change } from '../plugin.ts'

const WORKLOADS = [
  'ReplicationController',
  'ReplicaSet',
  'Deployment',
  'DaemonSet',
  'StatefulSet',
  'Job',
  'CronJob',
] as const
const KINDS = [
  'Pod',
  'PodTemplate',
  ...WORKLOADS,
  'PersistentVolumeClaim',
  'PersistentVolume',
  'Ingress',
  'Service',
] as const
const WARNED: ReadonlySet<string> = new Set(KINDS)

export type WarnedKind = (typeof KINDS)[number]

export const mayWarn = ({ operation, subresource, definition: { kind, origin } }: Change): boolean =>
  WARNED.has(kind) &&
  origin === 'builtin' &&
  subresource === '' &&
  (operation === 'CREATE' || (operation === 'UPDATE' && kind !== 'Pod'))
