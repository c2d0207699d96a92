import { expect, test } from 'vitest'
import { readChartSettings } from '../../../../config.ts'
import type { KubeClient } from '../../../../kube/client/client.ts'
import { systemClock } from '../../../../kube/clock.ts'
import { createChartInstaller } from './installer.ts'

// Without a Helm on the PATH, nothing is ever sent.
const settings = readChartSettings(
  { PATH: import.meta.dirname, KOBE_CHART_HOSTS: 'a, localhost', AWS_SECRET_ACCESS_KEY: 'x' },
  false,
)

test.each([
  [{ repository: 'oci://127.0.0.1/charts' }, /loopback address.*KOBE_CHART_HOSTS/],
  [{ repository: 'http://127.0.0.1' }, /not https/],
  [{ path: '.' }, /only `kobe up`/],
  [{ repository: 'http://localhost' }, /there is no `helm`/],
])('an operator says why it does not install %j', async (chart, why) => {
  const { install } = createChartInstaller({} as KubeClient, settings, systemClock)
  await expect(
    install({ name: 'a', chart }, { namespace: 'n', kubeconfig: '' }, new AbortController().signal),
  ).rejects.toThrow(why)
})

test("Helm does not get the operator's credentials", () => {
  expect(Object.keys(settings.env)).toEqual(['PATH'])
})
