import { expect, test } from 'vitest'
import { ignoredSettings, unsupportedSettings } from './ignored-settings.ts'

const template = (version: string) => ({
  backend: { type: 'embedded' as const },
  cluster: { version, servers: 1, serverArgs: [] },
})

test.each(['latest', 'V1.34.3'])('no member can be made of version %s', (version) => {
  expect(unsupportedSettings(template(version))).toEqual([
    { path: 'spec.cluster.version', what: expect.stringContaining(`"${version}", which is not a Kubernetes version`) },
  ])
  expect(ignoredSettings(template(version))).toEqual([])
})

test.each(['v1.20.0', '1.33', 'v1.37.0'])('version %s is accepted, and reported as a mere label', (version) => {
  expect(unsupportedSettings(template(version))).toEqual([])
  expect(ignoredSettings(template(version))).toEqual([expect.stringContaining('only sets what /version reports')])
})

test.each(['v1.36.0', 'v1.34.3+k3s1'])('version %s is close to the API that is served', (version) => {
  expect(ignoredSettings(template(version))).toEqual([])
})

test.each([
  ['upstream', /^backend embedded ignores --disable in spec.cluster.serverArgs: /],
  ['embedded', /^backend embedded ignores spec.cluster.serverArgs; /],
] as const)('the control plane %s says which serverArgs it ignores', (controlPlane, notice) => {
  const embedded = { workloads: 'containers', controlPlane, isolation: 'process', storage: 'memory' } as const
  const backend = { type: 'embedded', embedded } as const
  const cluster = { version: 'v1.34.3', servers: 1, serverArgs: ['--disable=traefik', '--feature-gates=A=true'] }
  expect(ignoredSettings({ backend, cluster })).toEqual([expect.stringMatching(notice)])
})
