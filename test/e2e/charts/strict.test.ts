/** Follows docs/guides/test-a-chart.md and charts.md with the built package and the real `ct`. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { ctPath, helm3Path } from '../../../scripts/assets/install-tools.ts'
import { installPackage } from '../../support/harness/built-package.ts'
import { followGuide } from '../../support/harness/follow-guide.ts'
import { createTestKobe, TUTORIAL_STATE } from '../../support/harness/kobe.ts'
import { type Block, blocksOf } from '../../support/harness/manual.ts'
import { shell, TOOL_PATH } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { NODE } from '../../support/run.ts'

const GUIDE = 'docs/guides/test-a-chart.md'
const POOL = blocksOf(GUIDE)
  .find(({ file }) => file === 'pool.yaml')!
  .lines.join('\n')

describe.runIf(needs('kubectl', 'helm3', 'ct'))('testing a chart', { timeout: 240_000 }, () => {
  const project = createTestKobe()
  const bin = join(project.dir, 'bin')
  const save = (path: string, text: string) => {
    mkdirSync(dirname(join(project.dir, path)), { recursive: true })
    writeFileSync(join(project.dir, path), text, { mode: 0o755 })
  }
  const PATH = [bin, dirname(ctPath()), dirname(helm3Path()), TOOL_PATH].join(delimiter)
  async function job(script: string) {
    const { code, stdout } = await shell(project, `exec 2>&1\n${script}`, { PATH })
    return { code, output: stdout }
  }
  const follow = (blocks: readonly Block[]) =>
    followGuide(blocks, {
      cwd: project.dir,
      env: { ...project.env, PATH, KOBE_STATE_DIR: TUTORIAL_STATE },
      timeoutMs: 240_000,
    })

  beforeAll(async () => {
    await installPackage(project.dir)
    save('bin/kobe', `#!/bin/sh\nexec "${NODE}" "${project.dir}/node_modules/kobe/bin/kobe.js" "$@"\n`)
  }, 600_000)
  afterAll(() => project.dispose())

  test('ct passes a good chart, fails a broken one, and with --no-strict passes it with a warning', async () => {
    const blocks = blocksOf(GUIDE)
    const cleanUp = blocks.findIndex(({ heading }) => heading === 'Clean up')
    await follow(blocks.slice(0, cleanUp))
    expect(await job('kobe with-lease --local --no-strict -- ct install --charts shop')).toEqual({
      code: 0,
      output: expect.stringMatching(
        /kobe: warning: WouldNotStart: .*"shop-tls" not found \(Deployment shop-\w+\/shop\)/,
      ),
    })
    await follow(blocks.slice(cleanUp))
  })

  test('an option of kobe up does not end an undo', async () => {
    const kubectl = 'kubectl --kubeconfig "$KOBE_STATE_DIR/host.kubeconfig" -n kobe-system'
    const { output } = await job(`export KOBE_STATE_DIR=undone
      trap 'kobe down' EXIT
      kobe up --detach
      ${kubectl} patch clusterpool ci-small --type merge -p '{"spec": {"addons": [{"name": "typo", "manifest": "{apiVersion: v1, kind: ConfigMap, metadata: {name: Bad_Name}}"}]}}'
      kobe pool status ci-small --wait || kobe pool undo ci-small
      kobe down
      kobe up --detach --no-strict || echo refused
      kobe up --detach --strict && kobe pool status ci-small`)
    expect(output).toMatch(/would bring back the template of pool ci-small.*^refused$.*uses revision 1 until/ms)
  })

  test('a local chart is in every member of a pool', () => follow(blocksOf('docs/guides/charts.md')))

  test('a command that succeeds fails if its last write makes a pod that cannot start', async () => {
    expect(await job('kobe with-lease --local -- kubectl create deployment web --image=nginx:')).toEqual({
      code: 1,
      output: expect.stringMatching(
        /kobe: error: still waiting: .* \(Deployment default\/web\).*the command succeeded, but/s,
      ),
    })
  })

  test('a workload whose pods are refused does not look like a fault of Kobe', async () => {
    save(
      'refused.sh',
      `kubectl create deployment web --image=web --replicas=0
      kubectl patch deployment web -p '{"spec": {"replicas": 1, "template": {"spec": {"priorityClassName": "absent"}}}}'
      kubectl wait deployment/web --for=condition=ReplicaFailure --timeout=2m`,
    )
    expect(await job('kobe with-lease --local --no-strict -- sh -e refused.sh')).toEqual({
      code: 0,
      output: expect.not.stringContaining('kobe:'),
    })
  })

  test('the cluster has the nodes and addons of the pool file, and says which version it serves', async () => {
    save('old.yaml', `${POOL}\n  cluster: { version: v1.29.0 }\n`)
    const read = "kubectl get nodes,sc -o 'jsonpath={range .items[*]}{.metadata.name}={.status.allocatable.cpu} {end}'"
    expect(await job(`kobe with-lease --local --pool-file old.yaml -- ${read}`)).toEqual({
      code: 0,
      output: expect.stringMatching(/^simulated-1=4 simulated-2=4 gp3= standard= .*v1\.29\.0 only sets what/ms),
    })
  })

  test.each([
    ['nodes: 2', 'node: 2', /bad\.yaml, line \d+: spec\.backend\.embedded\.node is not a field/],
    ['type: embedded', 'type: k3s', /must be embedded/],
    ['cpu: 4', 'cpu: four', /"four", which is not a positive quantity/],
  ])('a pool file with a mistake in `%s` runs nothing', async (right, wrong, message) => {
    save('bad.yaml', POOL.replace(right, wrong))
    const result = await job('kobe with-lease --local --pool-file bad.yaml -- true')
    expect(result).toEqual({ code: 125, output: expect.stringMatching(message) })
  })
})
