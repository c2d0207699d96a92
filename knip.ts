/**
 * `knip` finds unused files, exports and dependencies. `knip --production` follows only the patterns that end in `!`, so it
 * finds the source that only tests use.
 */
import type { KnipConfig } from 'knip'

const production = process.argv.includes('--production')

export default {
  entry: [
    'bin/*.js!',
    'src/{main,client/index,embedded-kubernetes/standalone/index}.ts!',
    // These are loaded by a computed path.
    'src/backends/embedded/programs/{member-process,shared-process,workloads}.ts!',
    'src/embedded-kubernetes/control-plane/{yaml/yaml-worker,cel/index,admission/policy/validate}.ts!',
    'src/backends/embedded/containers/link-process.ts!',
    'src/{embedded-kubernetes/envtest,backends/embedded/container-node}/main.ts!',
    // The build bundles the web page from here.
    'src/page/main.tsx!',
    'action/main.ts!',
    // Generators and the build use parts of src that nothing else does.
    'scripts/*.{ts,js}!',
    'scripts/**/index.ts!',
    'bench/*.ts',
    // Vitest loads these by their paths.
    'scripts/tests/{reporter,progress-reporter,setup}.ts',
    // These run as processes of their own.
    '{scripts,test}/**/{record,record-*,*.fixture,dies-at-write,server-process}.ts',
    'scripts/{cluster/balancer,image/fetch-helm}.ts',
    'test/smoke/*.fixture.mjs',
    'test/**/fake-kobe/{host,operator}.ts',
    'test/explore/mutants/with-defect.ts',
  ],
  project: ['{src,scripts}/**/*.{ts,tsx}!', 'action/*.ts!', '{bench,test}/**/*.ts'],
  // The check of layers runs dependency-cruiser.
  // The build bundles every library, so src imports devDependencies.
  ignoreDependencies: ['dependency-cruiser', ...(production ? [/./] : [])],
  exclude: ['binaries'],
  ignoreIssues: {
    '**/generated/**': ['exports', 'types'],
    // Scripts may serve tests alone, and may import devDependencies.
    'scripts/**': production ? ['files', 'exports', 'types', 'unlisted'] : [],
  },
  // A module may export what it uses itself so that its test can reach it.
  ignoreExportsUsedInFile: production || { interface: true, type: true },
} satisfies KnipConfig
