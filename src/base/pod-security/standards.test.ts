import { expect, it } from 'vitest'
import { nameOf, standardsOf, violationsOf } from './standards.ts'

it.each([
  [{}, 'privileged:latest privileged:latest privileged:latest'],
  [{ enforce: 'baseline', 'enforce-version': 'v1.30' }, 'baseline:v1.30 privileged:latest baseline:v1.30'],
  [{ enforce: 'baseline', 'warn-version': 'v1.25' }, 'baseline:latest privileged:latest baseline:v1.25'],
  [{ enforce: 'restricted', warn: 'privileged' }, 'restricted:latest privileged:latest privileged:latest'],
  // Earlier releases stored invalid labels. Only `enforce` fails closed.
  [{ enforce: 'x', audit: 'x', 'enforce-version': '1.30' }, 'restricted:latest privileged:latest privileged:latest'],
])('the labels %j select %s for enforce, audit and warn', (modes, expected) => {
  const labels = Object.entries(modes).map(([mode, value]) => [`pod-security.kubernetes.io/${mode}`, value])
  const { enforce, audit, warn } = standardsOf(Object.fromEntries(labels))
  expect([enforce, audit, warn].map(nameOf).join(' ')).toBe(expected)
})

it('reads profiles from annotations, and those of seccomp only before 1.19', () => {
  const annotations = {
    'container.apparmor.security.beta.kubernetes.io/a': 'unconfined',
    'container.apparmor.security.beta.kubernetes.io/b': 'localhost/own',
    'seccomp.security.alpha.kubernetes.io/pod': 'unconfined',
    'container.seccomp.security.alpha.kubernetes.io/a': 'docker/default',
  }
  const pod = { metadata: { annotations }, spec: { containers: [{ name: 'a' }, { name: 'b' }] } }
  const appArmor = [
    'forbidden AppArmor profile',
    'annotation must not set AppArmor profile type to "container.apparmor.security.beta.kubernetes.io/a="unconfined""',
  ]
  expect(violationsOf(pod, { level: 'baseline', version: 'v1.19' })).toEqual([appArmor])
  expect(violationsOf(pod, { level: 'baseline', version: 'v1.18' })).toEqual([
    appArmor,
    ['seccompProfile', 'forbidden annotation seccomp.security.alpha.kubernetes.io/pod="unconfined"'],
  ])
})
