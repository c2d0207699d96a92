/** Says which part of src/ may import which. A finding names the rule, whose comment says where the code belongs. */

/** Returns a rule that lets the files matching `from` import only each other, base/ and what `allowed` matches. */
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

const never = (name, comment, from, to) => ({ name, comment, severity: 'error', from, to })

/** Also forbids what is imported on the way through other modules. */
const neverReaches = (name, comment, from, to) => never(name, comment, { path: from }, { ...to, reachable: true })

/** The files directly in src/: the entry point, the environment and the version. */
const TOP = '^src/[^/]+$'
const EMBEDDED = '^src/embedded-kubernetes/'
const FIRST_STORAGE_FILE = '^src/migrations/format-1-storage-file\\.ts$'
const CONTAINER_ENGINE = 'backends/embedded/container-engine'

/** The code in cli/ that starts a server or talks to a cluster itself. A `command.ts` never does, because the help loads it. */
const SERVING_COMMANDS = [
  'local-kobe/',
  'host/',
  'commands/(up|down|backup|demo|operator|doctor|with-lease/local|node/(check|drill|maintain|run))/(?!command\\.ts$)',
].join('|')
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
    never(
      'node-rules-read-the-profile',
      'A rule must not depend on the command. Read a column of `facts.profile`, or add one.',
      { pathNot: '^src/core/nodes/(state/profile|cluster/plan-node-operation)\\.ts$' },
      { path: '^src/core/nodes/state/way\\.ts$' },
    ),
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
    never(
      'core-no-node',
      'core/ has no I/O: no node built-ins and no packages that do I/O.',
      { path: '^src/core/' },
      { dependencyTypes: ['core', 'npm-dev'] },
    ),
    never(
      'base-no-node',
      'base/ has no I/O either. A hash is a pure function, although it comes from a built-in.',
      { path: '^src/base/' },
      { dependencyTypes: ['core', 'npm-dev'], pathNot: '^(node:)?crypto$' },
    ),
    only('kube-sees-api', 'kube/ is the only code that talks to a Kubernetes API; it decides nothing.', '^src/kube/', [
      '^src/net/',
      '^src/api/',
    ]),
    only(
      'migrations',
      "migrations/ turns old stored forms into today's, and is called by what reads them.",
      '^src/migrations/',
      ['^src/(api|core|kube)/'],
    ),
    only(
      'first-storage-file',
      'control-plane/ imports this file, and must know nothing of Kobe.',
      FIRST_STORAGE_FILE,
      [],
    ),
    only(
      'embedded-kubernetes-stands-alone',
      "Kobe's own Kubernetes knows nothing of pools, leases or node operations.",
      EMBEDDED,
      [
        '^src/(kube|net|pki|core/(dns|placement|sync))/',
        '^src/api/(?!v1alpha1/)',
        FIRST_STORAGE_FILE,
        // A cluster of kobe/control-plane has the same simulated nodes as a member of a pool.
        '^src/backends/embedded/programs/(member-nodes|workloads-on-demand)\\.ts$',
        TOP,
      ],
    ),
    only(
      'control-plane-stands-alone',
      'control-plane/ is a library of its own and knows nothing of Kobe.',
      `${EMBEDDED}control-plane/`,
      ['^src/(pki|net|api/builtin/generated)/', FIRST_STORAGE_FILE],
    ),
    only(
      'controllers',
      'controllers/ see core, kube and the adapter interfaces, never a concrete adapter.',
      '^src/controllers/',
      ['^src/(api|core|kube|net|diagnostics|migrations)/', '^src/(backends|providers)/[^/]+$'],
    ),
    only(
      'workload-controllers',
      'these controllers drive real pods, so they know nothing of the simulation.',
      `${EMBEDDED}workload-controllers/`,
      ['^src/(api|kube|pki|core/placement)/'],
    ),
    only('backend-parts', 'what backends share knows no single backend.', '^src/backends/parts/', [
      '^src/(api|core|kube|net|pki)/',
      '^src/backends/[^/]+$',
    ]),
    only(
      'simulation',
      'the simulated world is a client like any other: api, kube and the scheduling filters, nothing else of Kobe.',
      `${EMBEDDED}simulation/`,
      ['^src/(api|kube|core/placement)/', `${EMBEDDED}workload-controllers/`],
    ),
    only(
      'syncer',
      'the syncer runs in every vkobe member, so it loads little: no schemas, no operator.',
      `${EMBEDDED}vkobe/syncer/`,
      ['^src/(api|core/sync|kube|net)/', `${EMBEDDED}cluster-dns/`],
    ),
    only(
      'guest-server',
      'vkobe/server/ only wires the control plane, its controllers and the syncer into one process.',
      `${EMBEDDED}vkobe/server/`,
      ['^src/(kube|api|core/sync)/', `${EMBEDDED}(control-plane|workload-controllers|vkobe/syncer)/`],
    ),
    only('cluster-dns', 'cluster-dns/ serves vkobe and containers.', `${EMBEDDED}cluster-dns/`, [
      '^src/(api|kube|core/dns)/',
    ]),
    only('container-engine', 'container-engine/ only calls Docker or Podman.', `^src/${CONTAINER_ENGINE}/`, [
      '^src/(net/|api/kubernetes-versions)',
      TOP,
    ]),
    only(
      'container-node',
      'container-node/ runs inside a member, and knows no operator.',
      '^src/backends/embedded/container-node/',
      [
        '^src/(api|kube|pki|core/network-policy|backends/embedded/records)/',
        '^src/backends/embedded/git-version',
        '^src/net/(write-file|bounded-read)',
        `${EMBEDDED}(control-plane|workload-controllers|cluster-dns)/`,
      ],
    ),
    only('envtest', "envtest/ only starts the control plane from envtest's flags.", `${EMBEDDED}envtest/`, [
      '^src/net/',
      `${EMBEDDED}standalone/`,
      TOP,
    ]),
    only('standalone', "standalone/ only adds a member's simulation to the control plane.", `${EMBEDDED}standalone/`, [
      '^src/backends/embedded/programs/',
      `${EMBEDDED}(control-plane|simulation)/`,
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
      `${EMBEDDED}(simulation|workload-controllers)/`,
    ]),
    only('backends', 'a backend sees api, core and kube.', '^src/backends/', [
      '^src/(api|core|kube|net|pki)/',
      `${EMBEDDED}(control-plane|simulation|workload-controllers|cluster-dns)/`,
      TOP,
    ]),
    {
      name: 'only-embedded-sees-control-plane',
      severity: 'error',
      from: { path: '^src/backends/(?!embedded/)' },
      to: { path: `${EMBEDDED}(control-plane|simulation)/` },
    },
    never(
      'container-node-is-a-program',
      'It runs in a container. Move what the backend needs too into backends/embedded/records/.',
      { pathNot: '^src/backends/embedded/container-node/' },
      { path: '^src/backends/embedded/container-node/' },
    ),
    never(
      'one-door-to-control-plane',
      'Import control-plane/index.ts; export from there what is missing.',
      { pathNot: `${EMBEDDED}control-plane/` },
      { path: `${EMBEDDED}control-plane/(?!index\\.ts$)` },
    ),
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
    only('wording', 'wording/ only turns answers of the HTTP API into words.', '^src/wording/', [
      '^src/(client/operations|api/causes)\\.ts$',
    ]),
    only('page', 'the web page knows only the HTTP API, through its generated types.', '^src/page/', [
      '^src/(client/|wording/|api/(causes|remedy))',
    ]),
    only(
      'cli',
      'a command knows only the HTTP API, through client/, unless SERVING_COMMANDS lists it.',
      `^src/cli/(?!${SERVING_COMMANDS})`,
      [
        `^src/(api|cli|client|wording|diagnostics|migrations|operator/(start|tls)|${CONTAINER_ENGINE})/`,
        `${EMBEDDED}(envtest|vkobe)/`,
        // It only searches the PATH, and is in net/ because kube/ needs it too.
        '^src/net/find-program\\.ts$',
        TOP,
      ],
    ),
    only('runs', 'runs/ neither serves nor calls the HTTP API. What prints or asks belongs in cli/.', '^src/runs/', [
      '^src/(api|core|kube|net|controllers|migrations|operator|providers)/',
      `${EMBEDDED}control-plane/`,
    ]),
    never(
      'only-cli-imports-runs',
      'The operator never performs a run. Move what both need into core/ or controllers/.',
      { path: '^src/(?!(cli|runs)/)[^/]+/' },
      { path: '^src/runs/' },
    ),
    never(
      'nothing-imports-cli',
      'What prints or chooses an exit code belongs in cli/.',
      { path: '^src/(?!cli/)[^/]+/' },
      { path: '^src/cli/' },
    ),
    neverReaches('controllers-know-no-adapter', 'operator/ chooses the adapters.', '^src/controllers/', {
      path: '^src/(backends|providers)/[^/]+/',
    }),
    neverReaches(
      'small-programs-load-no-schemas',
      'Schemas are slow to load.',
      `^src/(client|wording)/|${EMBEDDED}vkobe/syncer/`,
      {
        path: SCHEMA_PACKAGES,
      },
    ),
    neverReaches('page-runs-in-browsers', 'A browser has no built-ins of Node.js.', '^src/(page|wording)/', {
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
