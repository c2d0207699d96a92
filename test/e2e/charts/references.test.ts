/** What a job is told about references, webhooks and operators, none of which a simulated pod could show. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { shell } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { binding, CASES, deployment, object, role, service, webhook } from './reference-cases.ts'

const project = createTestKobe()
afterAll(() => project.dispose())

function save(path: string, documents: readonly object[]): void {
  mkdirSync(dirname(join(project.dir, path)), { recursive: true })
  writeFileSync(
    join(project.dir, path),
    documents
      .map((one) => JSON.stringify(one, null, 1))
      .map((text) => `---\n${text}\n`)
      .join(''),
  )
}

const OBJECTS = 'chart/templates/all.yaml'
const APPLY = `kubectl apply -f ${OBJECTS}`
const INSTALL = 'helm install shop chart -n shop --create-namespace'

/** The script can read what Kobe has printed so far in the file `log`. */
async function job(flags: string, objects: readonly object[], script = APPLY) {
  save('chart/Chart.yaml', [{ apiVersion: 'v2', name: 'shop', version: '1.0.0' }])
  save(OBJECTS, objects)
  writeFileSync(join(project.dir, 'job.sh'), script)
  const { code, stdout } = await shell(
    project,
    `trap 'cat log' EXIT; kobe with-lease --local ${flags} -- sh -e job.sh >log 2>&1`,
  )
  return { code, output: stdout, lines: stdout.split('\n').filter((line) => line.startsWith('kobe: ')) }
}

function poolFile(embedded: object): string {
  save('pool.yaml', [{ kind: 'ClusterPool', spec: { backend: { embedded } } }])
  return '--pool-file pool.yaml'
}

const suggestedFlags = (output: string): string => /`(--[^`]+)`/.exec(output)![1]!
const all = (isWrong: boolean) =>
  Object.entries(CASES).flatMap(([name, { make }]) => make(isWrong ? name : `${name}-twin`, isWrong))

test.runIf(needs('kubectl'))('a NetworkPolicy is warned of at once, and fails the job only if asked to', async () => {
  const policy = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'deny' }, spec: {} }
  const script = `kubectl create -f ${OBJECTS}; kubectl delete networkpolicy deny`
  const warned = await job('', [policy], script)
  expect(warned.output).toMatch(/Warning: nothing enforces.*kobe: warning: NoEffect: .*NetworkPolicy default.deny/s)
  const failed = await job('--fail-on-no-effect', [policy], script)
  expect(failed.output).toContain('kobe: error: NoEffect')
  const dry = await job('--fail-on-no-effect', [policy], `kubectl create -f ${OBJECTS} --dry-run=server`)
  expect([warned.code, failed.code, dry.code]).toEqual([0, 1, 0])
})

describe.runIf(needs('kubectl'))('a reference that leads nowhere', { timeout: 240_000 }, () => {
  test.each([
    'true',
    'helm uninstall shop -n shop',
    'kubectl delete namespace shop --wait=false',
    `kubectl delete -n shop -f ${OBJECTS}`,
  ])('is named, and its correct twin is not, after `%s`', async (last) => {
    const { code, lines, output } = await job('--strict', [...all(false), ...all(true)], `${INSTALL}\n${last}`)
    const warnings = lines.filter((line) => line.startsWith('kobe: warning: BrokenReference'))
    for (const [name, { says }] of Object.entries(CASES)) expect(output).toContain(`${says} shop/${name})`)
    expect(warnings).toHaveLength(Object.keys(CASES).length)
    expect(code, output).toBe(0)
  })

  test('fails the job on request, unless it is declared as the error suggests', async () => {
    const objects = ['cron', 'selector', 'backend', 'autoscaler', 'role', 'subject'].flatMap((name) =>
      CASES[name]!.make(name, true),
    )
    const failed = await job('--fail-on-references', objects)
    expect(failed).toMatchObject({ code: 1, output: expect.stringContaining('kobe: error: BrokenReference') })
    expect(await job(`--fail-on-references ${suggestedFlags(failed.output)}`, objects)).toMatchObject({
      code: 0,
      lines: [],
    })
  })

  test('is forgotten once its target arrives, and noticed if its target goes', async () => {
    const script = `${APPLY}
      kubectl delete role lost
      kubectl create role late --verb get --resource pods
      kubectl delete role/late rolebinding/late`
    const { lines } = await job('--strict', [binding('late'), binding('lost'), role('lost', ['events'])], script)
    expect(lines).toEqual([
      expect.stringContaining('Role default/lost does not exist'),
      expect.stringContaining('fix:'),
    ])
  })

  test('is not claimed for a label that a program may set, unless only declarations count', async () => {
    const objects = [deployment('db'), service('db', {}, { app: 'db', role: 'primary' }), role('db', ['pods'])]
    expect((await job('--strict', objects)).lines).toEqual([])
    expect((await job('--strict --declared-only', objects)).output).toContain('app=db,role=primary')
  })
})

describe.runIf(needs('kubectl'))('a webhook behind a Service', { timeout: 240_000 }, () => {
  const served = (name: string, ...parts: object[]) => [...parts, deployment(`${name}-user`)]
  const misspelt = served('name', deployment('name'), service('name'), webhook('name', { name: 'typo' }))
  const correct = served('twin', deployment('twin'), service('twin'), webhook('twin'))

  test('is skipped in strict mode only if a pod would answer', async () => {
    const { code, lines, output } = await job('--strict', [
      ...misspelt,
      ...correct,
      ...served('port', deployment('port'), service('port'), webhook('port', { port: 9443 })),
      ...served('target', deployment('target'), service('target', { targetPort: 'web' }), webhook('target')),
      ...served('zero', deployment('zero', {}, {}, 0), service('zero'), webhook('zero')),
      ...served('ignored', webhook('ignored', {}, 'Ignore')),
    ])
    const refused = lines.flatMap((line) => /^kobe: error: .*default\/(\w+)-user\)/.exec(line)?.[1] ?? [])
    expect(refused.sort()).toEqual(['name', 'port', 'target', 'zero'])
    expect(output).toMatch(/failed calling webhook "name.example.com".*service "typo" not found/)
    expect(output).toContain('Service default/ignored does not exist (ValidatingWebhookConfiguration ignored)')
    expect(lines).toContain('kobe: webhooks were skipped, because no container ran: twin.example.com (1 call)')
    expect(code).toBe(1)
  })

  test('follows an explicit setting of the pool', async () => {
    expect(await job(poolFile({ strict: true, unservedWebhooks: 'skip' }), misspelt)).toMatchObject({ code: 0 })
    expect(await job(poolFile({ strict: true, unservedWebhooks: 'fail' }), correct)).toMatchObject({ code: 1 })
  })
})

describe.runIf(needs('kubectl'))('what an operator would have done', { timeout: 240_000 }, () => {
  const reader = (...names: string[]) => deployment('app', { envFrom: names.map((name) => ({ secretRef: { name } })) })
  const operator = [role('operator', ['secrets']), binding('operator'), deployment('operator')]
  function defineWidgets(status: object = {}): string {
    const open = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
    const openAPIV3Schema = { type: 'object', properties: { spec: open, status: { ...open, ...status } } }
    const versions = [
      { name: 'v1', served: true, storage: true, subresources: { status: {} }, schema: { openAPIV3Schema } },
    ]
    const spec = { group: 'example.com', scope: 'Namespaced', names: { kind: 'Widget', plural: 'widgets' }, versions }
    save('crd.yaml', [object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'widgets.example.com', { spec })])
    return 'kubectl apply -f crd.yaml && kubectl wait --for condition=Established -f crd.yaml'
  }
  const widget = (spec = {}) => object('example.com/v1', 'Widget', 'one', { spec })

  test('the error for a missing Secret names who may write it, and the flag that declares it', async () => {
    const objects = [...operator, reader('mq-user', 'mq-tls')]
    const failed = await job('--strict', objects)
    expect(failed).toMatchObject({
      code: 1,
      output: expect.stringMatching(/if Deployment default.operator would.*--containers/),
    })
    expect(suggestedFlags(failed.output)).toBe('--assume-present secret/mq-tls,secret/mq-user')
    const flags = `--strict --assume-present secret/mq-tls ${poolFile({ assumePresent: ['secret/mq-user'] })}`
    expect(await job(flags, objects)).toMatchObject({ code: 0 })
  })

  test('the report lists the guesses, and with those flags a misspelt name fails', async () => {
    const guessed = await job('--strict', [...operator, reader('tls')], INSTALL)
    const flags = `--strict ${suggestedFlags(guessed.output)}`
    expect(guessed.code).toBe(0)
    expect(await job(flags, [...operator, reader('tls')], INSTALL)).toMatchObject({ code: 0 })
    expect(await job(flags, [...operator, reader('typo')], INSTALL)).toMatchObject({ code: 1 })
  })

  test('a custom object with a secretName excuses no other Secret', async () => {
    const objects = [...operator, widget({ secretName: 'tls', issuerRef: { name: 'ca' } }), reader('one', 'ca', 'tls')]
    const { output } = await job('--strict', objects, `${defineWidgets()}\n${APPLY}`)
    expect(output).toContain('`--assume-present secret/ca,secret/one`')
  })

  test.each([
    ['kubectl wait widget/one --for condition=Ready --timeout 3m', APPLY, {}],
    [`${INSTALL} --wait`, '', { default: { observedGeneration: -1 } }],
  ])('`%s` is told that no controller runs, and ends with the suggested flag', async (wait, before, status) => {
    const script = `${defineWidgets(status)}\n${before}\n${wait}`
    const told = await job(
      '',
      [widget()],
      `${script} &\nuntil grep -q fix: log; do kill -0 $!; sleep 0.2; done; kill -9 $!; exit 3`,
    )
    expect(told.output).toMatch(/kobe: waiting: NoController: .* \(Widget \w+\/one\)/)
    expect(told.output).toContain('is its controller running?')
    expect(await job(suggestedFlags(told.output), [widget()], script)).toMatchObject({
      code: 0,
      lines: [expect.stringContaining('warning: AssumedReady')],
    })
  })
})

describe.runIf(needs('kubectl'))('a job that was written for kind', { timeout: 240_000 }, () => {
  const nodeLabels = { 'node-role.kubernetes.io/control-plane': '' }

  test('gets its node labels, its context name, and logs with timestamps', async () => {
    const script = `${APPLY}\nkubectl --context kind-ci rollout status deployment/web\nkubectl logs --timestamps deployment/web`
    const result = await job(
      `--context-name kind-ci ${poolFile({ nodeLabels })}`,
      [deployment('web', {}, { nodeSelector: nodeLabels })],
      script,
    )
    expect(result).toEqual({ code: 0, lines: [], output: expect.stringMatching(/^[-\d]+T[\d:.]+Z pod web-/m) })
  })

  test.each([
    [{ nodeLabels: { 'a b': 'c' } }, 'not a valid label'],
    [{ strict: false, failOnReferences: true }, 'without strict mode'],
  ])('is refused for %j', async (embedded, message) => {
    expect(await job(poolFile(embedded), [], 'true')).toMatchObject({
      code: 125,
      output: expect.stringContaining(message),
    })
  })
})
