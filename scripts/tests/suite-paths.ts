/** Which paths each suite guards. A change of one outdates the suite's recorded passes, and so calls for the suite. */

const MEMBERS = 'src/{core,controllers}/instance/**'
const MEMBER_PODS = 'src/backends/parts/{pods,render}/**'
const REAL_PODS = 'src/{core/dns,embedded-kubernetes/{workload-controllers,cluster-dns,control-plane/containers}}/**'
const RUNS = 'src/{runs,{core,cli/commands/node}/maintain}/**'
const NODE_DECISIONS = 'src/{core/{nodes,drain,placement},controllers/{cluster,node-operation,rotation}}/**'
const POOLS = 'src/{core,controllers}/pool/**'
const LEASES = 'src/{core,controllers}/lease/**'
const CONTROL_PLANE = 'src/embedded-kubernetes/control-plane/**'
const SIMULATION = 'src/embedded-kubernetes/{simulation,workload-controllers}/**'
const TABLES = 'test/{support/safeguards,explore/clusters}/**'

/** Every test depends on these paths, so they call for a sample. */
const SHARED_CODE = [
  'package-lock.json',
  'src/{*,{backends,controllers,http,providers}/*}.ts',
  '{src/{api,base,kube,net},test/support}/**',
]

/** It has the invariants, the main jobs, each backend, each provider and each way to install. */
const SAMPLE = [
  'proofs/{controllers,*-crash,rules-and-schemas,explore/{clusters,leases,nodes,pools,sequences,syncer}}',
  'e2e/{charts/pod-starts,cli/{maintain,retire,with-lease},envtest,nodes/{check,replace},page/page,pools/rolling-update}',
  '{cluster/{backends/k3s/lease,backends/vkobe,containers},e2e/backends/{capi-namespaces,embedded/contract}}',
  'e2e/providers/{aws/rotation,capi,cloudstack/lifecycle,reboot-job,simulated,webhook}',
  '{cluster/host,e2e/{action,docs/guide-output,install/chart,operator/role,package,real-api/operator,up/detach}}',
]

/**
 * A key names test files or folders under `test/`, and a file may be in several suites. Keys and paths may have `*`, `**` and `{a,b}`.
 * A test file also guards itself and the helpers in its suite's folders.
 *
 * IMPORTANT: when the gate has no room for all that a change calls for, an earlier suite goes first. So narrow paths come before wide ones.
 */
export const SUITE_PATHS: Readonly<Record<string, readonly string[]>> = {
  'e2e/runner': ['{scripts/tests,.ci,.github/workflows}/**', '{scripts/record-times,vitest.config}.ts'],
  'e2e/{page,access/login/page}': ['src/{page,wording,http/{page,overview}}/**'],
  'e2e/pools/teams': ['src/{core,controllers}/lease/{queue,team}*', 'src/core/access/**'],
  'e2e/pools/failing-provider': ['src/core/{usage/**,pool/{creation-limit,failures,fallback}.ts}'],
  'e2e/{pools/sizing,nodes/{windows,rotation/freezes}}': ['src/core/{usage,weekly}/**', 'src/core/pool/schedule.ts'],
  'e2e/nodes/{hooks,notifications,pagerduty,kubeadm-check}': ['src/{core,controllers}/{node-jobs,notifications}/**'],
  'e2e/nodes/logins': ['src/kube/client/{exec-plugin,kube*,oidc*,shared-login}.ts', 'src/cli/host/**'],
  'e2e/{alerts,argo-cd,docs/prometheus-checks}': ['deploy/{argo-cd,chart/monitoring}/**', 'examples/checks/**'],
  'e2e/action': ['action.yml', 'action/**', 'src/client/**'],
  'e2e/envtest': ['src/{embedded-kubernetes,cli/commands}/envtest/**'],
  'e2e/providers/aws': ['src/providers/aws-autoscaling/**'],
  'e2e/providers/cloudstack': ['src/{providers,http}/cloudstack/**'],
  'e2e/{providers/capi,backends/capi-namespaces}': ['src/{backends,providers}/capi/**'],
  '{e2e/providers/{reboot-job,simulated,webhook},serial/nodes}': [
    'src/providers/{etcd,reboot,simulated,webhook}/**',
    'src/net/etcd*',
  ],
  '{e2e,cluster}/backends/k3s': ['src/backends/{k3s,parts}/**', MEMBERS],
  '{{e2e,cluster}/backends/vkobe,proofs/explore/syncer}': [
    'src/{embedded-kubernetes/vkobe,backends/{vkobe,parts},core/sync}/**',
    'test/explore/syncer/**',
  ],
  'cluster/containers': ['src/backends/embedded/container*/**', 'deploy/node-image/**', REAL_PODS],

  'e2e/cli/{maintain,retire}': [RUNS],
  'proofs/explore/{set-aside,safeguards-set-aside}': [RUNS, 'src/core/nodes/*/{max-failed,set-aside}.ts'],
  'e2e/{cli/{maintain*,retire,screens},docs/runbook,nodes/{bad-patch,changes,team,unsteady,waves}}': [
    RUNS,
    'src/{providers/command,cli/commands/node/retire,wording}/**',
  ],
  'proofs/explore/waves': ['src/{runs,core/maintain}/rounds/**', 'test/explore/waves/**'],
  'integration/nodes/safeguards*/retire': ['src/core/nodes/retire/**'],
  'integration/nodes/safeguards*/maintain': [NODE_DECISIONS, RUNS],
  'integration/nodes/safeguards-wide': ['src/core/nodes/*/{window,slide-window,together}.ts'],
  'integration/nodes/{borrowed-pod,endings,kept-scenarios,left-out,safeguards}': [
    NODE_DECISIONS,
    RUNS,
    TABLES,
    'test/integration/nodes/kept-scenarios.json',
  ],
  '{proofs/explore/{*set-aside,*cluster*,nodes,one-victim,rotation,scale-upgrade,services,waves},integration/nodes/*-wide}':
    [NODE_DECISIONS, RUNS, TABLES, 'test/explore/{engine,mutants,nodes,rotation,scale-upgrade,services}/**'],
  '{e2e,cluster}/{nodes,cli/{maintain*,retire,screens}}': [
    NODE_DECISIONS,
    'src/{core/timeline,http/{clusters,operations,rotation},cli/{nodes,commands/{cluster,node}}}/**',
  ],

  'proofs/{controllers,operator-crash,explore/{leases,pools,random-walks,sequences}}': [
    POOLS,
    LEASES,
    MEMBERS,
    'test/explore/{crash,engine,golden,leases,mutants,pools,sequences}/**',
  ],
  'e2e/{leases,pools/teams}': [LEASES, 'src/{http/{connect,leases},diagnostics}/**'],
  'e2e/pools': [POOLS, MEMBERS, 'src/{core/cleanup,backends/parts,http/pools,cli/{pools,commands/pool}}/**'],
  '{e2e/access,serial/access}': [
    'src/{core/{access,certificates},http/{auth,server},client/login,operator/tls,pki}/**',
  ],
  '{{e2e,serial}/backends/embedded,proofs/{launcher-crash,manifests}}': ['src/backends/embedded/**', MEMBERS],
  'e2e/{simulation,charts,real-api/simulation}': [SIMULATION],
  '{e2e/{admission,api-server,clients,kubectl,real-api},proofs/{rules-and-schemas,storm,updates},serial/{deadlines,fairness}}':
    [CONTROL_PLANE, 'test/{conformance,storm}/**'],
  'e2e/{up,demo}': [
    'src/{cli/{local-kobe,commands/{demo,down,up}},embedded-kubernetes/{standalone,control-plane/store},migrations}/**',
  ],
  '{e2e/{install,operator,package},cluster/host}': [
    '{bin,deploy,scripts/{bundle,image},src/{operator,core/doctor}}/**',
    '{Dockerfile,package.json,scripts/build.ts}',
  ],
  'e2e/{cli,attention}': ['src/{cli,client,wording,core/attention}/**'],
  'e2e/docs': ['{README.md,{docs,examples}/**}'],

  [`{${SAMPLE.join()}}`]: SHARED_CODE,

  'release/nodes': [
    'src/core/{nodes,node-jobs,drain,placement}/**',
    'examples/{checks/*,kubeadm/*,maintain-cronjob.yaml,managed-cluster-kubeadm.yaml}',
    'src/controllers/{cluster,node-operation,rotation}/**',
    'src/providers/{command,etcd,reboot,webhook}/**',
    RUNS,
    'src/net/etcd*',
    'deploy/rbac/{maintain,nodes,reboot}.yaml',
  ],
  'release/autoscalers': [
    'src/core/{nodes,drain,placement}/**',
    'src/controllers/{cluster,node-operation}/**',
    RUNS,
    'test/{assets/{karpenter,kwok},support/harness/karpenter}/**',
  ],
  'release/backends/vkobe': [
    'src/{embedded-kubernetes/vkobe,backends/vkobe,core/sync}/**',
    REAL_PODS,
    'src/net/etcd*',
    'deploy/rbac/vkobe*',
    MEMBERS,
    MEMBER_PODS,
  ],
  'release/pools': [
    'src/{core,controllers}/pool/**',
    'src/migrations/**',
    'src/http/{connect/**,listen.ts}',
    'deploy/chart/templates/deployment.yaml',
  ],
  'release/backends/k3s': [
    'src/backends/k3s/**',
    'src/client/load-images.ts',
    'deploy/rbac/members.yaml',
    MEMBERS,
    MEMBER_PODS,
  ],
  'release/containers': [
    'src/backends/embedded/{container-engine,container-node,containers}/**',
    REAL_PODS,
    'src/{client/load-images,net/tar}.ts',
    'src/{core,cli/commands/node}/drill/**',
    'src/core/network-policy/**',
    'src/api/{api-server-flags,kubernetes-versions,node-api}.ts',
    'scripts/{engine,node-image}/**',
    'deploy/node-image/**',
    '{Dockerfile,.dockerignore}',
  ],
  'release/capi': [
    'src/{backends,providers}/capi/**',
    'src/core/nodes/replace/**',
    'deploy/rbac/cluster-api*',
    MEMBERS,
  ],
  'release/backends/velero': ['src/{backends/parts/velero,core/pool/snapshots}/**', 'deploy/rbac/velero.yaml'],
  'release/providers/cloudstack': ['src/{providers,http}/cloudstack/**'],
  'release/install': [
    '{Dockerfile,package.json,scripts/{build,release}.ts}',
    '{bin,deploy/chart,scripts/{archive,bundle,image},src/operator}/**',
  ],
  'release/vm': [
    'src/providers/reboot/**',
    'src/core/node-jobs/**',
    'scripts/assets/virtual-machine.*',
    'deploy/node-image/**',
    'scripts/cluster/*.sh',
  ],
  'release/systems': [
    'action.yml',
    'action/**',
    'src/{http/auth/oidc,client/login}/**',
    'src/cli/{processes/run-child,leases/show-lease}.ts',
    'scripts/archive/**',
  ],
  'release/envtest': ['src/embedded-kubernetes/{envtest,control-plane}/**'],
  'release/clients': ['src/embedded-kubernetes/control-plane/**', 'src/http/{auth,connect,leases}/**'],
  'release/recordings': ['test/integration/control-plane/{cel,rbac}-*'],
  'release/access': ['src/http/server/**'],
}
