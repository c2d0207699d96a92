/** Which part may import which: DESIGN of the layers as rules. A finding names the rule; its comment says where the code belongs. */
const only = (name, comment, from, allowed) => ({
  name,
  comment,
  severity: 'error',
  from: { path: from, pathNot: '\\.test\\.ts$' },
  to: { path: '^src/', pathNot: [from, '^src/base/', ...allowed] },
})

/** The folders of core/nodes, lowest first. Those in one entry do not import each other. */
const NODE_LAYERS = [
  'state',
  'limits',
  'availability|schedule|targets',
  'batches|gaps',
  'neighbours',
  'run',
  'replace|retire|upgrade|scale',
  'cluster',
  'preview',
  'rotation',
]

/** Also forbids what is imported on the way through other modules. */
const neverReaches = (name, comment, from, to) => ({
  name,
  comment,
  severity: 'error',
  from: { path: from },
  to: { ...to, reachable: true },
})

/** The files directly in src/: the entry point, the environment and the version. */
const TOP = '^src/[^/]+$'
const SCHEMA_PACKAGES = 'node_modules/(@sinclair/typebox|ajv)/'

module.exports = {
  forbidden: [
    ...NODE_LAYERS.map((layer, index) => ({
      name: 'node-layers',
      comment: 'Move what both need into a lower folder of NODE_LAYERS.',
      severity: 'error',
      from: { path: `^src/core/nodes/(${layer})/` },
      to: {
        path: '^src/core/nodes/.+/',
        pathNot: `^src/core/nodes/(${['$1', ...NODE_LAYERS.slice(0, index)].join('|')})/`,
      },
    })),
    {
      name: 'no-cycles',
      severity: 'error',
      comment: 'Split the shared part out.',
      from: {},
      to: { circular: true },
    },
    only('base-imports-nothing', 'base/ holds pure helpers that every layer may use.', '^src/base/', [
      '^src/api/builtin/generated/',
    ]),
    only('pki-imports-nothing', 'pki/ issues certificates and renders kubeconfigs.', '^src/pki/', []),
    only('api-imports-nothing', 'api/ holds schemas and constants only.', '^src/api/', []),
    only('diagnostics', 'diagnostics/ runs in the operator, the CLI and the action.', '^src/diagnostics/', [
      '^src/api/[^/]+$',
    ]),
    only('core-is-pure', 'core/ may see api/ only: gather what it needs in observe.ts and pass it in.', '^src/core/', [
      '^src/api/',
    ]),
    {
      name: 'core-no-node',
      comment: 'core/ has no I/O: no node built-ins and no packages that do I/O.',
      severity: 'error',
      from: { path: '^src/core/' },
      to: { dependencyTypes: ['core', 'npm-dev'] },
    },
    {
      name: 'base-no-node',
      comment: 'base/ has no I/O either. A hash is a pure function, although it comes from a built-in.',
      severity: 'error',
      from: { path: '^src/base/' },
      to: { dependencyTypes: ['core', 'npm-dev'], pathNot: '^(node:)?crypto$' },
    },
    only('kube-sees-api', 'kube/ is the only code that talks to a Kubernetes API; it decides nothing.', '^src/kube/', [
      '^src/net/',
      '^src/api/',
    ]),
    only(
      'control-plane-stands-alone',
      'control-plane/ is a library of its own and knows nothing of Kobe.',
      '^src/embedded-kubernetes/control-plane/',
      ['^src/(pki|net|api/builtin/generated)/'],
    ),
    only(
      'controllers',
      'controllers/ see core, kube and the adapter interfaces, never a concrete adapter.',
      '^src/controllers/',
      ['^src/api/', '^src/core/', '^src/kube/', '^src/net/', '^src/diagnostics/', '^src/(backends|providers)/[^/]+$'],
    ),
    only(
      'workload-controllers',
      'these controllers drive real pods, so they know nothing of the simulation.',
      '^src/embedded-kubernetes/workload-controllers/',
      ['^src/(api|kube|pki|core/placement)/'],
    ),
    only('backend-parts', 'what backends share knows no single backend.', '^src/backends/parts/', [
      '^src/(api|core|kube|net|pki)/',
      '^src/backends/[^/]+$',
    ]),
    only(
      'simulation',
      'the simulated world is a client like any other: api, kube and the scheduling filters, nothing else of Kobe.',
      '^src/embedded-kubernetes/simulation/',
      ['^src/api/', '^src/kube/', '^src/core/placement/', '^src/embedded-kubernetes/workload-controllers/'],
    ),
    only(
      'syncer',
      'the syncer runs in every vkobe member, so it loads little: no schemas, no operator.',
      '^src/embedded-kubernetes/vkobe/syncer/',
      ['^src/api/(?!v1alpha1/)', '^src/(core/sync|cluster-dns|kube|net)/'],
    ),
    only(
      'guest-server',
      'vkobe/server/ only wires the control plane, its controllers and the syncer into one process.',
      '^src/embedded-kubernetes/vkobe/server/',
      ['^src/(control-plane|workload-controllers|vkobe/syncer|kube|api|core/sync)/'],
    ),
    only('cluster-dns', 'cluster-dns/ serves vkobe and containers.', '^src/embedded-kubernetes/cluster-dns/', [
      '^src/(api|kube|core/dns)/',
    ]),
    only('container-engine', 'container-engine/ only calls Docker or Podman.', '^src/backends/embedded/container-engine/', [
      '^src/(net/|api/kubernetes-versions)',
      TOP,
    ]),
    only('container-node', 'container-node/ runs inside a member, and knows no operator.', '^src/backends/embedded/container-node/', [
      '^src/(api|kube|pki|control-plane|workload-controllers|cluster-dns|backends/embedded/records)/',
      '^src/backends/embedded/git-version',
    ]),
    only('envtest', "envtest/ only starts the control plane from envtest's flags.", '^src/embedded-kubernetes/envtest/', [
      '^src/(standalone|net)/',
      TOP,
    ]),
    only('standalone', "standalone/ only adds a member's simulation to the control plane.", '^src/embedded-kubernetes/standalone/', [
      '^src/(control-plane|simulation|backends/embedded/programs)/',
    ]),
    only('providers', 'a provider sees api, core and kube.', '^src/providers/(?!simulated/)', [
      '^src/net/',
      '^src/api/',
      '^src/core/',
      '^src/kube/',
    ]),
    only('simulated-provider', 'the cloud of the simulated provider moves simulated nodes.', '^src/providers/', [
      '^src/net/',
      '^src/api/',
      '^src/core/',
      '^src/kube/',
      '^src/(simulation|workload-controllers)/',
    ]),
    only('backends', 'a backend sees api, core and kube; only embedded/ may see the control plane.', '^src/backends/', [
      '^src/api/',
      '^src/core/',
      '^src/kube/',
      '^src/(pki/|package-root)',
      '^src/(backend-parts|container-engine|control-plane|net|simulation|workload-controllers)/',
    ]),
    {
      name: 'only-embedded-sees-control-plane',
      severity: 'error',
      from: { path: '^src/backends/(?!embedded/)', pathNot: '\\.test\\.ts$' },
      to: { path: '^src/(control-plane|simulation)/' },
    },
    {
      name: 'one-door-to-control-plane',
      comment: 'Import control-plane/index.ts; export from there what is missing.',
      severity: 'error',
      from: { pathNot: '^src/embedded-kubernetes/control-plane/' },
      to: { path: '^src/embedded-kubernetes/control-plane/(?!index\\.ts$)' },
    },
    only('http', 'http/ writes objects and reads caches; it never calls a controller.', '^src/http/', [
      '^src/net/',
      '^src/api/',
      '^src/core/',
      '^src/kube/',
    ]),
    only('client', 'the client knows only the HTTP API, and the grammar of durations on its wire.', '^src/client/', [
      '^src/net/',
      '^src/api/[^/]+$',
      TOP,
    ]),
    only('page', 'the web page knows only the HTTP API, through its generated types.', '^src/page/', [
      '^src/(client/|api/causes)',
    ]),
    only(
      'cli',
      'commands know only the HTTP API, through client/; cli/up/ and cli/operator/ start servers.',
      '^src/cli/(?!up/|operator/)',
      ['^src/(api|cli|client|container-engine|diagnostics|envtest|operator/(start|tls)|vkobe)/', TOP],
    ),
    {
      name: 'nothing-imports-cli',
      comment: 'What prints or chooses an exit code belongs in cli/.',
      severity: 'error',
      from: { path: '^src/(?!cli/)[^/]+/' },
      to: { path: '^src/cli/' },
    },
    neverReaches('controllers-know-no-adapter', 'operator/ chooses the adapters.', '^src/controllers/', {
      path: '^src/(backends|providers)/[^/]+/',
    }),
    neverReaches('small-programs-load-no-schemas', 'Schemas are slow to load.', '^src/(client|vkobe/syncer)/', {
      path: SCHEMA_PACKAGES,
    }),
    neverReaches('page-runs-in-browsers', 'A browser has no built-ins of Node.js.', '^src/page/', {
      path: '^(node:)?(crypto|fs|https?|net|os|path|tls)$',
    }),
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    // Tests may import what they need, and the parser does not know `await using`.
    exclude: { path: '\\.test\\.ts$' },
    parser: 'swc',
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: {
      extensions: ['.ts', '.js', '.json'],
      conditionNames: ['import', 'node', 'default', 'types'],
    },
  },
}
