/** Objects that an earlier release stored with redundant zero values. */

import { expect, it } from 'vitest'
import { atOnce } from '../../../base/steps.ts'
import { builtinResources } from '../builtin/index.ts'
import type { JsonObject } from '../schema/json.ts'
import { createMemoryPersistence } from '../store/persistence.ts'
import { Store } from '../store/store.ts'
import { createObject } from './create-object.ts'
import { deleteObject } from './delete-object.ts'
import { FieldFindings } from './field-findings.ts'
import { storageName } from './kind-traits.ts'
import { Registry } from './registry.ts'
import type { ResourceDefinition, StoredObject } from './resource-definition.ts'
import { updateObject } from './update-object.ts'

const registry = new Registry(builtinResources())
const template = (restartPolicy: string) => ({
  metadata: { labels: { app: 'a' } },
  spec: { restartPolicy, containers: [{ name: 'c', image: 'i', env: [{ name: 'EMPTY' }] }] },
})
const selector = { matchLabels: { app: 'a' } }

function stored(kind: string, group: string, body: JsonObject, age: (object: StoredObject) => void) {
  const definition = registry.findKind({ apiVersion: group === '' ? 'v1' : `${group}/v1`, kind }) as ResourceDefinition
  const fail = (error: unknown): never => {
    throw error
  }
  const store = new Store({ persistence: createMemoryPersistence(), watchHistory: 10, onError: fail })
  const core = { store, registry, now: () => 0, onError: fail }
  const request = () => ({ definition, findings: new FieldFindings('Strict'), dryRun: false })
  atOnce(
    createObject(
      core,
      { ...request(), definition: registry.findKind({ apiVersion: 'v1', kind: 'Namespace' }) as ResourceDefinition },
      { metadata: { name: 'default' } },
    ),
  )
  const inDefault = () => ({ ...request(), namespace: 'default' })
  const { entry } = atOnce(
    createObject(core, inDefault(), {
      metadata: { name: 'a', finalizers: ['a.example/hold'] },
      ...body,
    }),
  )
  if (entry === undefined) throw new Error('it was stored')
  const old = entry.copy()
  age(old)
  const current = store.put(storageName(definition), entry.key, old, entry)
  const update = (entryNow = current) =>
    atOnce(
      updateObject(
        core,
        { ...inDefault(), current: entryNow, target: 'object', isPatch: false },
        { ...entry.copy(), metadata: entryNow.copy().metadata },
      ),
    )
  return { core, definition, current, update }
}

const emptyEnv = (spec: unknown) => {
  const { containers } = spec as { containers: Array<{ tty?: boolean; env: JsonObject[] }> }
  for (const container of containers) {
    container.tty = false
    for (const variable of container.env) variable['value'] = ''
  }
}
const inTemplate = ({ spec }: StoredObject) => emptyEnv((spec as { template: { spec: unknown } }).template.spec)

it.each([
  ['Deployment', 'apps', { spec: { selector, template: template('Always') } }, inTemplate],
  ['Job', 'batch', { spec: { template: template('Never') } }, inTemplate],
  ['Pod', '', template('Always'), ({ spec }: StoredObject) => emptyEnv(spec)],
  [
    'Secret',
    '',
    { data: { a: 'YQ==' }, immutable: true },
    (secret: StoredObject) => Object.assign(secret, { data: { a: 'YQ=\n=' } }),
  ],
])(
  'an update that changes nothing in a %s is a no-op',
  (kind, group, { metadata: _template, ...body }: JsonObject, age) => {
    const { update, current, core, definition } = stored(kind, group, body, age)
    expect(update()).toMatchObject({
      changed: false,
      object: { metadata: { resourceVersion: current.object.metadata.resourceVersion } },
    })
    deleteObject(core, definition, current)
    const marked = core.store.get(storageName(definition), current.key)
    expect(update(marked).changed).toBe(false)
  },
)
