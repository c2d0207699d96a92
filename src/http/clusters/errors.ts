import { define } from '../server/errors.ts'

export const CLUSTER_ERRORS = {
  cluster_forbidden: define(
    403,
    'Not allowed on this cluster',
    "The caller's AccessPolicy rule does not grant the verb that this request needs on the cluster. `detail` names the verb.",
  ),
  cluster_not_found: define(
    404,
    'Cluster not found',
    'The ManagedCluster does not exist, or the caller may not view it.',
  ),
  cluster_exists: define(
    409,
    'The cluster exists already',
    'A ManagedCluster with this name exists. Choose another name.',
  ),
  too_many_clusters: define(
    429,
    'Too many registered clusters',
    'A caller who is not an administrator has registered 100 clusters. No `Retry-After`: delete one first.',
  ),
  cluster_busy: define(
    409,
    'An operation holds the cluster',
    'Another operation is in progress on the cluster, and `detail` names it. Wait for it to finish, or cancel it. If it is cancelled already and waits for a node that does not come back, cancel it with `stopWaiting`.',
  ),
  maintenance_unfinished: define(
    409,
    'A maintenance run holds the cluster',
    'A run of `kobe node maintain` is unfinished on the cluster. Wait for it to finish. If it was killed, resume or abort it.',
  ),
  cluster_state_refused: define(
    409,
    'The state of the cluster does not allow it',
    "The cluster's state does not allow the request. `detail` names the current state and the states that allow the request.",
  ),
  freezes_changed: define(
    409,
    'The cluster has a new freeze',
    'The request would lift a freeze that is not in `shown`, so no freeze was lifted. Read the freezes again, and repeat the request.',
  ),
  frozen_by_policy: define(
    409,
    'The cluster is frozen by its policy',
    'The cluster is frozen by `spec.policy.freeze`, so no freeze was lifted. Remove that field from the ManagedCluster.',
  ),
  invalid_kubeconfig: define(
    422,
    'The kubeconfig is refused',
    'The kubeconfig is incomplete, would run a program or read a file on the operator, or its Secret is unusable. `detail` names the field.',
  ),
  credentials_refused: define(
    422,
    'The cluster refuses the credentials',
    "The cluster's API server answered 401 to the kubeconfig. Nothing was stored.",
  ),
  selector_refused: define(
    422,
    'The node selection is refused',
    'The selector names a node or zone that does not exist, or matches no node; `detail` says which. Nothing was changed.',
  ),
  settings_refused: define(
    422,
    'The settings are refused',
    'The provider or a rollout rule rejects the settings; `detail` lists the reasons. Nothing was changed.',
  ),
  cluster_unreachable: define(
    503,
    "The cluster's state is unavailable",
    'The cluster or its machine provider is unreachable. Nothing was stored. Sets `Retry-After`.',
  ),
}
