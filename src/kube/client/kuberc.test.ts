import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { findProgram } from '../../net/find-program.ts'
import { refusalByKuberc } from './kuberc.ts'

afterEach(() => vi.unstubAllEnvs())

const HEAD = 'apiVersion: kubectl.config.k8s.io/v1beta1\nkind: Preference\n'
const listing = (entry: string) => `${HEAD}credentialPluginPolicy: Allowlist\ncredentialPluginAllowlist: [${entry}]`

test.for([
  ['no policy', HEAD, undefined],
  ['an empty file', '', undefined],
  ['DenyAll, saved on Windows', `\ufeff${HEAD}credentialPluginPolicy: DenyAll`.replaceAll('\n', '\r\n'), 'DenyAll'],
  ['DenyAll in a later document', `apiVersion: other/v1\n---\n${HEAD}credentialPluginPolicy: DenyAll`, 'DenyAll'],
  ['a misspelt policy', `${HEAD}credentialPluginPolicy: Denyall`, 'Denyall'],
  ['a list with its name', listing('{name: sh}'), undefined],
  ['a list with its path', listing(`{command: ${findProgram('sh', '.')}}`), undefined],
  ['a list with another program of its name', listing('{command: /absent/sh}'), 'lacks it'],
  ['a list without its policy', `${HEAD}credentialPluginAllowlist: [{command: sh}]`, 'without credentialPluginPolicy'],
  ['broken YAML', `${HEAD}credentialPluginPolicy: [`, 'cannot be read'],
])('the plugin sh under %s', ([, content, refusal]) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kuberc-'))
  writeFileSync(join(folder.path, 'kuberc'), content!)
  vi.stubEnv('KUBERC', join(folder.path, 'kuberc'))
  expect(refusalByKuberc('sh')).toEqual(refusal && expect.stringContaining(refusal))
  vi.stubEnv('KUBERC', 'off')
  expect(refusalByKuberc('sh')).toBeUndefined()
})
