import { kindsOf } from '../resource.ts'

const rbac = kindsOf('rbac.authorization.k8s.io')

export const ROLES = rbac('Role', 'roles')
export const CLUSTER_ROLES = rbac('ClusterRole', 'clusterroles', false)
export const ROLE_BINDINGS = rbac('RoleBinding', 'rolebindings')
export const CLUSTER_ROLE_BINDINGS = rbac('ClusterRoleBinding', 'clusterrolebindings', false)
