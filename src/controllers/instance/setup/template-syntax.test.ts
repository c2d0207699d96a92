import { expect, test } from 'vitest'
import type { Addon } from '../../../api/v1alpha1/cluster-template.ts'
import { createSyntaxCheck } from './template-syntax.ts'

const GOOD = '{apiVersion: v1, kind: Namespace, metadata: {name: a}}'

const checkAddons = (...addons: Addon[]): Promise<string[]> => createSyntaxCheck([])({ addons, bootstraps: [] })

const checkValues = (valuesYaml: string): Promise<string[]> =>
  checkAddons({ name: 'db', chart: { path: './db', valuesYaml } })

function checkFiles(files: Record<string, string>, params: Record<string, string> = {}): Promise<string[]> {
  const config = { metadata: { name: 'team', uid: '1' }, spec: { files } }
  return createSyntaxCheck([config])({ addons: [], bootstraps: [{ name: 'team', params }] })
}

test('names every addon that does not parse, with its line, and skips one that would have to be downloaded', async () => {
  expect(
    await checkAddons(
      { name: 'good', manifest: GOOD },
      { name: 'remote', url: 'https://addons.example/a.yaml' },
      { name: 'brace', manifest: `${GOOD}\n---\n${GOOD.slice(0, -1)}` },
      { name: 'kindless', manifest: '\napiVersion: v1' },
    ),
  ).toEqual([
    'addon brace: document 2 cannot be parsed: line 3: Flow map must end with a }',
    'addon kindless: document 1 has no kind (the document starts at line 2)',
  ])
})

test.each(['', '# nothing', 'a: null\na: "{{ .Release.Name }}"'])('accepts the values %j', async (values) => {
  expect(await checkValues(values)).toEqual([])
})

test.each([
  ['a: 1\npassword: *hunter2', /^addon db: chart.valuesYaml cannot be parsed: line 2: (?!.*hunter2)/],
  ['\nreplicas=2', /^addon db: chart.valuesYaml is not a mapping of values at line 2$/],
])('refuses the values %j', async (values, mistake) => {
  expect(await checkValues(values)).toEqual([expect.stringMatching(mistake)])
})

test('skips the files that members do not apply', async () => {
  expect(await checkFiles({ 'run.sh': '{', 'a.json': '{', 'b.yml': '{' })).toEqual([
    expect.stringMatching(/^bootstrap team, file b.yml: document 1 cannot be parsed: line 1: /),
  ])
})

test('parses a file with the parameters of the pool', async () => {
  const files = { 'a.yaml': 'apiVersion: v1\nkind: Namespace\nmetadata:\n  name: {{team}}-ci' }
  expect(await checkFiles(files, { team: 'blue' })).toEqual([])
  expect(await checkFiles(files)).toHaveLength(1)
  expect(await checkFiles(files, { team: '*hunter2' })).toEqual([
    expect.stringMatching(/^bootstrap team, file a.yaml with its parameters filled in: .*line 4: (?!.*hunter2)/),
  ])
})
