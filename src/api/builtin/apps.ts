import { kindsOf } from '../resource.ts'
import type * as k8s from './generated/types.ts'

export type DeploymentStatus = k8s.DeploymentStatus
export type Deployment = k8s.Deployment
export type ReplicaSet = k8s.ReplicaSet
export type ReplicationController = k8s.ReplicationController
export type StatefulSet = k8s.StatefulSet
export type DaemonSet = k8s.DaemonSet
export type ControllerRevision = k8s.ControllerRevision

const apps = kindsOf('apps')

export const DEPLOYMENTS = apps<Deployment>('Deployment', 'deployments')
export const REPLICA_SETS = apps<ReplicaSet, 'ReplicaSet'>('ReplicaSet', 'replicasets')
export const REPLICATION_CONTROLLERS = kindsOf('')<ReplicationController>(
  'ReplicationController',
  'replicationcontrollers',
)
export const STATEFUL_SETS = apps<StatefulSet>('StatefulSet', 'statefulsets')
export const DAEMON_SETS = apps<DaemonSet>('DaemonSet', 'daemonsets')
export const CONTROLLER_REVISIONS = apps<ControllerRevision, 'ControllerRevision'>(
  'ControllerRevision',
  'controllerrevisions',
)
export const AUTOSCALERS = kindsOf('autoscaling')('HorizontalPodAutoscaler', 'horizontalpodautoscalers')
