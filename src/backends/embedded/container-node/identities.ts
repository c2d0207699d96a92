/**
 * Defines the users that the cluster's components act as. They have the same names as in Kubernetes, because admission
 * policies and webhooks decide by user name.
 */
import { randomBytes } from 'node:crypto'
import type { WORKLOAD_CONTROLLERS } from '../../../embedded-kubernetes/workload-controllers/manager.ts'

/**
 * The group that gives all components their rights. Kubernetes' own roles would not do, because Kobe's controllers use
 * verbs that those roles do not allow.
 */
const COMPONENTS = 'kobe:components'

/** The ServiceAccount that kube-controller-manager uses for each controller. */
const ACCOUNTS = {
  deployment: 'deployment-controller',
  replicaset: 'replicaset-controller',
  replicationcontroller: 'replication-controller',
  statefulset: 'statefulset-controller',
  daemonset: 'daemon-set-controller',
  job: 'job-controller',
  jobpods: 'job-controller',
  cronjob: 'cronjob-controller',
  disruptionbudget: 'disruption-controller',
  endpointslice: 'endpointslice-controller',
  endpoints: 'endpoint-controller',
  ephemeralvolume: 'ephemeral-volume-controller',
  endpointmirror: 'endpointslicemirroring-controller',
  claimprotection: 'pvc-protection-controller',
  volumeprotection: 'pv-protection-controller',
} satisfies Record<keyof typeof WORKLOAD_CONTROLLERS, string>

const OTHER_ACCOUNTS = {
  nodes: 'node-controller',
  podCollector: 'pod-garbage-collector',
  volumes: 'persistent-volume-binder',
  signer: 'certificate-controller',
  'kube-proxy': 'kube-proxy',
}

export interface Identity {
  readonly token: string
  readonly user: string
  readonly groups: string[]
}

/** Returns an identity with a new token for each component, keyed by the component's name. */
export function createIdentities(node: string): ReadonlyMap<string, Identity> {
  const identity = (user: string, ...groups: string[]): Identity => ({
    token: randomBytes(32).toString('hex'),
    user,
    groups: [...groups, COMPONENTS],
  })
  const accounts = Object.entries({ ...ACCOUNTS, ...OTHER_ACCOUNTS }).map(([component, name]): [string, Identity] => [
    component,
    identity(
      `system:serviceaccount:kube-system:${name}`,
      'system:serviceaccounts',
      'system:serviceaccounts:kube-system',
    ),
  ])
  return new Map([
    ...accounts,
    ['manager', identity('system:kube-controller-manager')],
    ['scheduler', identity('system:kube-scheduler')],
    ['kubelet', identity(`system:node:${node}`, 'system:nodes')],
  ])
}

const apiGroup = 'rbac.authorization.k8s.io'

export const COMPONENT_RIGHTS = {
  resource: `clusterrolebindings.${apiGroup}`,
  object: {
    apiVersion: `${apiGroup}/v1`,
    kind: 'ClusterRoleBinding',
    metadata: { name: `system:${COMPONENTS}` },
    roleRef: { apiGroup, kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ apiGroup, kind: 'Group', name: COMPONENTS }],
  },
}
