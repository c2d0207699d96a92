import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { REMOVED_APIS, writerUsing } from './removed-apis.ts'

const [BETA, STABLE] = ['storage.k8s.io/v1beta1', 'storage.k8s.io/v1']
const wrote = (manager: string, apiVersion: string, year: number) => ({
  manager,
  apiVersion,
  time: `${year}-01-01T00:00:00Z`,
})
const applied = (text: string) => ({ annotations: { 'kubectl.kubernetes.io/last-applied-configuration': text } })

test.for([
  ['a field manager', { managedFields: [wrote('helm', BETA, 2025), wrote('other', STABLE, 2026)] }, 'helm'],
  ['one that has migrated', { managedFields: [wrote('helm', STABLE, 2026), wrote('helm', BETA, 2025)] }, undefined],
  [
    'two commands of kubectl',
    { managedFields: [wrote('kubectl-create', BETA, 2025), wrote('kubectl', STABLE, 2026)] },
    undefined,
  ],
  ['within the same second', { managedFields: [wrote('helm', STABLE, 2026), wrote('helm', BETA, 2026)] }, undefined],
  ['the control plane', { managedFields: [wrote('kube-apiserver', BETA, 2025)] }, undefined],
  ['the last applied manifest', applied(JSON.stringify({ apiVersion: BETA })), 'kubectl apply'],
  ['a broken annotation', applied('{'), undefined],
] as [string, object, string | undefined][])('%s', ([, metadata, expected]) => {
  expect(writerUsing({ metadata: { name: 'fast', uid: '1', ...metadata } }, BETA)).toBe(expected)
})

test('the documented role may list every kind that is checked', () => {
  const rules: { apiGroups?: string[]; resources?: string[]; verbs: string[] }[] = parseAllDocuments(
    readFileSync('deploy/rbac/nodes.yaml', 'utf8'),
  )[0]?.toJS().rules
  const denied = REMOVED_APIS.filter(
    ({ group, plural }) =>
      !rules.some(
        ({ apiGroups, resources, verbs }) =>
          apiGroups?.includes(group) && resources?.includes(plural) && verbs.includes('list'),
      ),
  )
  expect(denied).toEqual([])
})
