/** The manual has no broken link, and no command that no test runs. */
import { existsSync, globSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { KOBE_VERSION } from '../../src/version.ts'
import { TUTORIAL_STATE } from '../support/harness/kobe.ts'
import { type Block, blocksOf, commandsIn, RUN_IN_ORDER, readFromRoot } from '../support/harness/manual.ts'
import { ROOT } from '../support/run.ts'

const pages = (...patterns: string[]) => globSync(patterns, { cwd: ROOT })

/** These tests read a page and run all its blocks, or all blocks of the section after the colon. */
const RUN_WHOLE: Readonly<Record<string, string>> = {
  'back-up-and-restore.md': 'test/e2e/docs/backup.test.ts',
  'test-a-chart.md': 'test/e2e/charts/strict.test.ts',
  'runbook-rollout-stopped.md': 'test/e2e/docs/runbook.test.ts',
  'size-a-pool.md': 'test/e2e/page/page.test.ts',
  'charts.md': 'test/e2e/charts/strict.test.ts',
  'check-a-cluster.md': 'test/e2e/nodes/check.test.ts',
  'patch-nodes.md': 'test/e2e/cli/maintain.test.ts',
  'patch-many-clusters.md': 'test/e2e/nodes/waves.test.ts',
  'patch-unattended.md': 'test/e2e/nodes/changes.test.ts',
  'envtest.md': 'test/e2e/envtest/command.test.ts',
  'libraries.md': 'test/e2e/docs/libraries.test.ts',
  'envtest.md: How kobe envtest works': 'test/release/envtest/leased-cluster.test.ts',
  'run-without-helm.md': 'test/e2e/docs/own-cluster.test.ts',
  'move-from-kured.md': 'test/release/nodes/workers.test.ts',
  'access.md: Let people log in with single sign-on': 'test/release/systems/keycloak.test.ts',
  'patch-nodes.md: Recover from a bad patch': 'test/e2e/cli/maintain-guards.test.ts',
  'restore-etcd.md': 'test/release/nodes/kubeadm.test.ts',
  'run-your-image.md: Test the image in a temporary cluster': 'test/cluster/containers/guide.test.ts',
  'run-your-image.md: Keep clusters warm': 'test/release/containers/pools.test.ts',
  'move-from-kind.md': 'test/release/containers/kubernetes.test.ts',
  'drill.md': 'test/release/containers/drill.test.ts',
  'run-your-image.md: Deploy from a local registry': 'test/release/containers/machine.test.ts',
  'k3s-pools.md': 'test/cluster/backends/k3s/lease.test.ts',
  'cluster-api.md': 'test/release/capi/namespaces.test.ts',
  'cluster-api-machines.md': 'test/release/capi/machines.test.ts',
  'vkobe.md': 'test/release/backends/vkobe/guide.ts',
  'vkobe-urls.md': 'test/release/backends/vkobe/url-guide.ts',
  'vkobe-gateway.md': 'test/release/backends/vkobe/gateway.test.ts',

  'aws.md': 'test/e2e/providers/aws/rotation.test.ts',
  'docs/reference/admission.md': 'test/e2e/admission/policies.test.ts',
  'docs/reference/argo-cd.md': 'test/e2e/argo-cd/health.test.ts',
  'docs/reference/cloudstack.md': 'test/e2e/providers/cloudstack/world.ts',
  'docs/reference/http-api.md': 'test/e2e/docs/examples.test.ts',
  'docs/reference/reasons.md': 'test/e2e/docs/examples.test.ts',
}
const REAL_NODES = ['test/release/nodes/workers.test.ts', 'test/support/harness/real-nodes/world.ts']
const HELM = ['test/release/install/guide.test.ts', 'test/e2e/upgrading/guides.test.ts']
/** These tests run the first block under a heading whose beginning they quote, or repeat the commands of a block. */
const RUN_BY_SECTION: Readonly<Record<string, readonly string[]>> = {
  'install.md': ['test/release/install/archive.test.ts', 'test/release/install/package.test.ts'],
  'helm.md': HELM,
  'uninstall.md': HELM,
  'upgrading.md': [...HELM, 'test/e2e/install/chart.test.ts'],
  'CHANGELOG.md': ['test/e2e/upgrading/previous-release.test.ts'],
  'restart-nodes.md': [...REAL_NODES, 'test/e2e/nodes/access.test.ts'],
  'webhook-provider.md': REAL_NODES,
  'stop-when-service-suffers.md': ['test/release/nodes/signals.test.ts', 'test/e2e/docs/prometheus-checks.test.ts'],
  'docs/reference/certificates.md': ['test/e2e/access/certificates.test.ts'],
  'upgrade-kubeadm.md': ['test/release/nodes/kubeadm.test.ts'],
}
/** The image steps need Docker and a registry. The release tests build the same Dockerfiles with buildah. */
const NOT_RUN = ['docs/guides/helm.md: 1. Build the image', 'docs/guides/upgrade-kubeadm.md: Build the upgrade image']

function isRun(page: string, block: Block, isFirstOfSection: boolean): boolean {
  const name = page.replace('docs/guides/', '')
  if (block.language === '' && RUN_IN_ORDER.includes(page)) return true
  const whole = RUN_WHOLE[`${name}: ${block.heading}`] ?? RUN_WHOLE[name]
  if (whole !== undefined) return readFromRoot(whole).includes(page)
  const source = (RUN_BY_SECTION[name] ?? [])
    .map(readFromRoot)
    .join('\n')
    .replace(/\$\{KOBE_VERSION}/g, KOBE_VERSION)
  if (commandsIn(block).every((command) => source.includes(command))) return true
  const quoted = [...source.matchAll(/'([A-Z\d][^'\n]+)'/g)].map(([, text]) => text!)
  return isFirstOfSection && source.includes(basename(name)) && quoted.some((text) => block.heading.startsWith(text))
}

test('a test runs every block of commands in the README, the guides and the reference', () => {
  const notRun = pages('{README,CHANGELOG}.md', 'docs/{concepts,guides,reference}/*.md').flatMap((page) =>
    blocksOf(page)
      .filter(({ language, file }) => ['', 'sh', 'bash', 'shell', 'console'].includes(language) && !file)
      .filter((block, index, all) => !isRun(page, block, all[index - 1]?.heading !== block.heading))
      .map(({ heading }) => `${page}: ${heading}`),
  )
  expect(notRun.sort()).toEqual(NOT_RUN)
})

test('a page that shows a file of examples shows what is in it', () => {
  const shown = pages('docs/{guides,reference}/*.md')
    .flatMap(blocksOf)
    .filter(({ file }) => file?.startsWith('examples/'))
  expect(shown.length).toBeGreaterThan(0)
  for (const { file, lines } of shown)
    expect(`${lines.join('\n')}\n`, file).toBe(readFromRoot(file!).replace(/^(# .*\n)+/, ''))
})

const proseOf = (page: string) => readFromRoot(page).replace(/^```.*?^```/gms, '')

/** As GitHub derives them from the headings. */
const anchorsOf = (page: string) =>
  [...proseOf(page).matchAll(/^#+ (.*)/gm)].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  )

function resolves(page: string, link: string): boolean {
  const [path = '', anchor] = link.split('#')
  const target = path === '' ? page : join(dirname(page), path)
  return existsSync(join(ROOT, target)) && (anchor === undefined || anchorsOf(target).includes(anchor))
}

test('every link leads to a file and a heading that exist', () => {
  const broken = pages('*.md', '{docs,design}/**/*.md').flatMap((page) =>
    [...proseOf(page).matchAll(/\]\((?!https?:)([^)\s]+)\)/g)]
      .filter(([, link]) => !resolves(page, link!))
      .map(([, link]) => `${page}: ${link}`),
  )
  expect(broken).toEqual([])
})

test('the installed manual links only to files of the package, and the sources that it names exist', () => {
  const shipped: string[] = [...JSON.parse(readFromRoot('package.json')).files, 'README.md', 'LICENSE']
  const isShipped = (path: string) => shipped.includes(path.split('/')[0]!)
  const outside = pages('*.md', 'docs/**/*.md')
    .filter(isShipped)
    .flatMap(
      (page) =>
        proseOf(page)
          .match(/(?<=\]\()(?!https?:)[^)\s#]+/g)
          ?.map((link) => join(dirname(page), link)) ?? [],
    )
    .filter((path) => !isShipped(path))
  const sources = readFromRoot('design/architecture.md').match(/(?<=`)src\/[-\w/]+\.ts(?=`)/g)!
  expect([...outside, ...sources.filter((path) => !existsSync(join(ROOT, path)))]).toEqual([])
})

const PURGE = /kobe down\b.*--purge.*/g
const START = /^(?:npx )?kobe up\b.*/gm

test('a message or an alert links only to pages that exist, and never to a tutorial or a purge', () => {
  const sources = pages('{src,action}/**/*.{ts,tsx}', 'deploy/**/*.{yaml,txt,json,tpl}').filter(
    (file) => !/\.test\.|generated/.test(file),
  )
  const withoutComments = (file: string) => readFromRoot(file).replace(/^\s*(\/\/|\/?\*).*/gm, '')
  const cited = sources.flatMap((file) => withoutComments(file).match(/\bdocs\/[\w/-]+\.md/g) ?? [])
  // An alert links to its section of this page, which says where to go on.
  const onward = proseOf('docs/reference/alerts.md').match(/(?<=\]\()[\w./-]+\.md/g) ?? []
  const linked = new Set([...cited, ...onward.map((link) => join('docs/reference', link))])
  expect(linked).toContain('docs/guides/runbook-rollout-stopped.md')
  const isUnsafe = (text: string) => text.match(PURGE) !== null || text.includes(TUTORIAL_STATE)
  expect([...linked].filter((page) => isUnsafe(readFromRoot(page)))).toEqual([])
})

/** The messages, help, CRDs, chart and alerts of the supported releases name these. Add those of each new release. */
const RELEASED_ADDRESSES = [
  ...['access', 'aws', 'ci-jobs', 'cluster-api', 'cluster-api-machines', 'k3s-pools', 'runbook-rollout-stopped'].map(
    (name) => `guides/${name}.md`,
  ),
  'guides/helm.md#remove-everything',
  'guides/uninstall.md#remove-everything',
  ...[
    'access',
    'argo-cd',
    'certificates',
    'cluster-upgrades',
    'kinds',
    'kinds/bootstrapconfig',
    'kinds/clusterpool',
    'node-maintain',
  ].map((name) => `reference/${name}.md`),
  ...[
    'addonnotstarted',
    'apierrors',
    'certificateexpiring',
    'clusterunhealthy',
    'down',
    'leaseswaiting',
    'memberquarantined',
    'nodeoperationfailed',
    'nodeworkblocked',
    'noleader',
    'poolcreationfailing',
    'poolempty',
    'reconcileerrors',
    'rolloutfrozen',
  ].map((alert) => `reference/alerts.md#kobe${alert}`),
]

test('every address that an earlier release links to still exists', () => {
  expect(RELEASED_ADDRESSES.filter((address) => !resolves('docs/README.md', address))).toEqual([])
})

test('a guide that starts or purges Kobe is a tutorial, which cannot reach the state or the endpoint of its reader', () => {
  const setUp = `unset KOBE_ENDPOINT KOBE_TARGET KOBE_TOKEN\nexport KOBE_STATE_DIR=${TUTORIAL_STATE}\n`
  // Starting the reader's own Kobe is the task of a restore.
  for (const page of pages('README.md', 'docs/guides/*.md').filter((one) => !one.endsWith('back-up-and-restore.md'))) {
    // A step of a workflow runs on a CI runner, where the reader has no Kobe to lose.
    const text = readFromRoot(page).replace(/^ +- run: .*/gm, '')
    for (const start of text.match(START) ?? []) {
      expect(text, page).toContain(setUp + start)
      expect(start, page).toContain('--http-port 0 --https-port 0')
    }
    for (const purge of text.match(PURGE) ?? []) expect(purge, page).toContain(`--state-dir ${TUTORIAL_STATE}`)
  }
})

test('every reason that can stop a node operation has a remedy', () => {
  const sections = readFromRoot('src/api/v1alpha1/node-reasons.ts').split(/^ {2}\/\/ /m)
  const stopping = sections.filter((section) => /^(Why nothing new starts|Failures)\n/.test(section))
  const onlyReport = ['Resumed', 'NodeJoining', 'Interruption', 'StartFirst']
  const reasons = stopping.join().match(/(?<=^ {2})\w+(?=:)/gm)!
  const rows = readFromRoot('docs/reference/reasons.md')
    .split('## Pools')[0]!
    .match(/^\| `\w+`(?= \| .+ \| \S.* \|$)/gm)!
    .join()
  expect(reasons).toEqual(expect.arrayContaining(['LateReboot', 'BudgetClosed']))
  expect(reasons.filter((reason) => !rows.includes(`\`${reason}\``))).toEqual(onlyReport)
})

test('the index, or one of the lists that it links to, lists every page', () => {
  const linksOf = (page: string) =>
    proseOf(page)
      .match(/(?<=\]\()(?!https?:)[^)\s#]+/g)!
      .map((link) => join(dirname(page), link))
  const lists = pages('docs/concepts/*.md', 'docs/reference/README.md')
  const inIndex = linksOf('docs/README.md')
  expect(inIndex).toEqual(expect.arrayContaining(lists))
  const listed = [...inIndex, ...lists.flatMap(linksOf)]
  expect(pages('docs/{guides,reference}/*.md').filter((page) => !listed.includes(page))).toEqual([])
})

test('the reference names every variable that the source reads', () => {
  const sources = pages('src/**/*.ts').filter((file) => !file.endsWith('.test.ts'))
  const read = sources.flatMap((file) => readFromRoot(file).match(/(?<=\benv(?:\[|, )')[A-Z][A-Z\d_]+/g) ?? [])
  const page = readFromRoot('docs/reference/environment.md')
  expect(read).toContain('KOBE_REQUEST_BURST')
  expect(read.filter((name) => !page.includes(`\`${name}\``))).toEqual([])
})

test('the manual names the image and the files of this version', () => {
  const text = pages('README.md', 'docs/guides/*.md').map(readFromRoot).join('\n')
  // With a wildcard, npm installs the oldest of the tarballs in the folder.
  const tags = text.match(
    /(?<=\$KOBE_IMAGE:|localhost\/kobe:)[\d.]+|(?<=(?:kobe|client|image|chart)-)[\d.*]+(?=\.t(?:gz|ar))/g,
  )
  expect(new Set(tags)).toEqual(new Set([KOBE_VERSION]))
})

test('the security page names every role that can be installed', () => {
  const manifests = pages('deploy/rbac/*.yaml').flatMap((path) => parseAllDocuments(readFromRoot(path)))
  const roles = manifests.filter((one) => /^(Cluster)?Role$/.test(String(one.get('kind'))))
  const names = roles.map((role) => role.getIn(['metadata', 'name']))
  expect(names).toContain('kobe-operator')
  expect(names.filter((name) => !readFromRoot('SECURITY.md').includes(`\`${name}\``))).toEqual([])
})
