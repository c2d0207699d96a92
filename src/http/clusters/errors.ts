import { define } from '../server/define-error.ts'

export const CLUSTER_ERRORS = {
  cluster_forbidden: define(
    403,
    'Not allowed on this cluster',
    'The rule of the AccessPolicy does not grant the verb on the cluster; `detail` names it.',
  ),
  cluster_not_found: define(
    404,
    'Cluster not found',
    'There is no such ManagedCluster among those that the caller may view. The same answer for a missing one.',
  ),
  cluster_exists: define(
    409,
    'The cluster exists already',
    'There is a ManagedCluster of this name. Choose another name.',
  ),
  cluster_busy: define(409, 'An operation holds the cluster', '`detail` names it. Wait for its end, or cancel it.'),
  cluster_state_refused: define(
    409,
    'The state of the cluster does not allow it',
    '`detail` names the state, and those in which it may be done.',
  ),
  invalid_kubeconfig: define(
    422,
    'The kubeconfig is refused',
    'It is incomplete, it would run a program or read a file of the operator, or the Secret that is named cannot be used. `detail` names the field.',
  ),
  selector_refused: define(
    422,
    'The node selection is refused',
    'It names a node or zone that does not exist, or matches no node; `detail` says which. Nothing was changed.',
  ),
  settings_refused: define(
    422,
    'The settings are refused',
    'The provider, or a rule of rollouts, refuses them; `detail` has every reason. Nothing was stored, and the cluster is as it was.',
  ),
  cluster_unreachable: define(
    503,
    'The cluster cannot be judged now',
    'The cluster, or the provider of its machines, does not answer. Carries `Retry-After`; nothing was stored.',
  ),
}
