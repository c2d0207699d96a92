import { expect, test } from 'vitest'
import { sortServerArgs } from './server-args.ts'

test.each([
  [['--feature-gates=A=true,B=false'], '--feature-gates=A=true,B=false'],
  [['--service-node-port-range', '80-90'], '--service-node-port-range=80-90'],
  [['--enable-aggregator-routing'], '--enable-aggregator-routing=true'],
  [['-v=4'], '--v=4'],
  [['--event_ttl=5m'], '--event-ttl=5m'],
  [['--enable-admission-plugins=AlwaysPullImages'], '--enable-admission-plugins=AlwaysPullImages'],
  [['--kube-apiserver-arg=event-ttl=5m'], '--event-ttl=5m'],
  [['--kube-apiserver-arg', 'feature-gates=A=true'], '--feature-gates=A=true'],
  [['--kube-apiserver-arg=--of-a-later-version=1'], '--of-a-later-version=1'],
])('%j reaches the API server as %s', (args, flag) => {
  expect(sortServerArgs(args, 'v1.34.3')).toEqual({ passed: [flag], ignored: [] })
})

test('the flags of k3s are named once and without their values, and the others are passed', () => {
  const args = ['--disable=traefik', '--disable', 'servicelb', '--token=hunter2', '--disable-agent', '--event-ttl=5m']
  expect(sortServerArgs(args, 'v1.34.3')).toEqual({
    passed: ['--event-ttl=5m'],
    ignored: [
      'backend embedded ignores --disable, --token, --disable-agent in spec.cluster.serverArgs: Kobe knows no such flag of kube-apiserver v1.34.3 (--kube-apiserver-arg=NAME=VALUE passes any flag)',
    ],
  })
})

test.each([
  [['--secure-port=1'], /--secure-port .*Kobe's own value/],
  [['--bind-address', '127.0.0.1'], /--bind-address .*Kobe's own value/],
  [['--kube-apiserver-arg=etcd_servers=x'], /--etcd-servers .*Kobe's own value/],
  [['--event-ttl=5m\n--secure-port=1'], /--event-ttl .*on one line/],
  [['--event-ttl 5m'], /item 1 .*--NAME=VALUE/],
  [['hunter2'], /item 1 .*--NAME=VALUE/],
  [['--kube-apiserver-arg'], /item 1 .*--NAME=VALUE/],
])('%j is ignored, with the reason', (args, reason) => {
  expect(sortServerArgs(args, 'v1.34.3')).toEqual({ passed: [], ignored: [expect.stringMatching(reason)] })
})

test.each([
  ['--emulated-version=1.31', 'v1.30.3', false],
  ['--emulated-version=1.31', 'v1.31.4', true],
  ['--emulated-version=1.31', 'v1.35.0-rc.1', true],
  ['--cloud-provider-gce-l7lb-src-cidrs=10.0.0.0/8', 'v1.29.4', true],
  ['--cloud-provider-gce-l7lb-src-cidrs=10.0.0.0/8', 'v1.34.3', false],
])('%s on %s is passed: %s', (flag, version, isPassed) => {
  expect(sortServerArgs([flag], version).passed).toEqual(isPassed ? [flag] : [])
})
