import { createRemoteJWKSet, jwtVerify } from 'jose'
import * as oidc from 'openid-client'
import { beforeAll, describe, expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { startIssuer, type TestIssuer } from '../../support/fakes/oidc-issuer.ts'
import { startTokenGate } from '../../support/fakes/token-gate.ts'
import { expectEnd, expectFinished, installCli, startMaintainWorld } from '../../support/harness/maintain-world.ts'
import { needs } from '../../support/needs.ts'
import { until } from '../../support/run.ts'

let cli: string
beforeAll(async () => {
  const installed = await installCli()
  cli = installed.cli
  return installed[Symbol.dispose]
}, 300_000)

/** A kubeconfig with one user for all of these clusters. */
const kubeconfigOf = (clusters: Record<string, object>, user: object): string =>
  `# Written by hand.\n${stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': Object.keys(clusters)[0],
    clusters: Object.entries(clusters).map(([name, cluster]) => ({ name, cluster })),
    contexts: Object.keys(clusters).map((name) => ({ name, context: { cluster: name, user: 'ada' } })),
    users: [{ name: 'ada', user }],
  })}`

async function logIn(issuer: TestIssuer) {
  const options = { execute: [oidc.allowInsecureRequests] }
  const config = await oidc.discovery(new URL(issuer.url), 'kobe-cli', undefined, oidc.None(), options)
  const device = await oidc.initiateDeviceAuthorization(config, { scope: 'openid' })
  await issuer.visit(device.verification_uri_complete!)
  const tokens = await oidc.pollDeviceAuthorizationGrant(config, { ...device, interval: 0.01 })
  const login = { 'id-token': tokens.id_token, 'refresh-token': tokens.refresh_token }
  return { name: 'oidc', config: { 'idp-issuer-url': issuer.url, 'client-id': 'kobe-cli', ...login } }
}

const FILES = { KUBECONFIG: 'own.yaml' }

describe.runIf(needs('kubectl'))('logins', { timeout: 300_000 }, () => {
  test('a run outlives its ID token, and kubectl can go on with the refresh token that the run has stored', async () => {
    await using issuer = await startIssuer([], { idTokenSeconds: 4 })
    await using world = await startMaintainWorld(cli)
    const keys = createRemoteJWKSet(new URL(`${issuer.url}/jwks`))
    const isValid = (token: string) =>
      jwtVerify(token, keys, { audience: 'kobe-cli' }).then(
        () => true,
        () => false,
      )
    await using gate = await startTokenGate(world.host.kubeconfig, isValid)
    const provider = await logIn(issuer)
    world.write('own.yaml', kubeconfigOf({ prod: gate.cluster }, { 'auth-provider': provider }))
    const stored = () => parse(world.read('own.yaml')).users[0].user['auth-provider'].config

    world.script('worker-1', 'hold')
    const run = world.maintain('', FILES)
    await run.runsFor('worker-1')
    const early = stored()['id-token']
    await until('the token has expired', async () => !(await isValid(early)))
    world.release('worker-1')
    await expectFinished(world, run)
    expect(stored()['refresh-token']).not.toBe(provider.config['refresh-token'])
    expect(world.read('own.yaml')).toMatch(/^# Written by hand/)

    // The issuer ends a session whose refresh token is used twice.
    await until('the token has expired', async () => !(await isValid(stored()['id-token'])))
    await expectEnd(
      world.shell("sh -ec 'kobe node history & kobe node history & kobe node history; wait; kubectl get nodes'", FILES),
      0,
      'worker-3',
    )

    await until('the token has expired', async () => !(await isValid(stored()['id-token'])))
    issuer.state = 'overloaded'
    await expectEnd(world.shell('kobe node check', FILES), 3, 'has not renewed the ID token', '503')
    issuer.state = 'up'
    world.write('own.yaml', kubeconfigOf({ prod: gate.cluster }, { 'auth-provider': provider }))
    await expectEnd(world.shell('kobe node check', FILES), 3, 'invalid_grant', 'log in again')
  })

  test('a run takes a new token from its file, unless the context now leads to another server', async () => {
    await using world = await startMaintainWorld(cli)
    let valid = 'first'
    const seen = new Set<string>()
    await using gate = await startTokenGate(world.host.kubeconfig, (token) => seen.add(token) && token === valid)
    const write = (token: string, cluster = gate.cluster) =>
      world.write('own.yaml', kubeconfigOf({ prod: cluster }, { token }))
    write('first')
    world.script('worker-1', 'hold')
    const run = world.maintain('', FILES)
    await run.runsFor('worker-1')
    write('for-another', { ...gate.cluster, server: 'https://127.0.0.1:1' })
    valid = 'second'
    await run.says('log in again')
    write('second')
    await run.says('connected again')
    world.release('worker-1')
    await expectFinished(world, run)
    expect([...seen]).toEqual(['first', 'second'])
  })

  test('a round on three clusters of one user starts the plugin once, and kuberc can forbid it', async () => {
    await using cleanup = new AsyncDisposableStack()
    let valid = 'issued'
    const clusters: Record<string, object> = {}
    const worlds = []
    for (const name of ['dev', 'staging', 'prod']) {
      worlds.push(cleanup.use(await startMaintainWorld(cli, { workers: 2 })))
      clusters[name] = cleanup.use(
        await startTokenGate(worlds.at(-1)!.host.kubeconfig, (token) => token === valid),
      ).cluster
    }
    const { write, read, shell } = worlds[0]!
    write('plugin', `#!/bin/sh\necho >>starts; echo '{"status": {"token": "issued"}}'\n`)
    write(
      'own.yaml',
      kubeconfigOf(clusters, { exec: { apiVersion: 'client.authentication.k8s.io/v1', command: './plugin' } }),
    )
    const waves = [{ contexts: ['dev', 'staging'], bakeTime: '1s' }, { contexts: ['prod'] }]
    write('change.yaml', stringify({ change: 'patch', command: ['true'], settleTime: '0s', soak: '1s', waves }))
    await expectEnd(shell('kobe node maintain --file change.yaml --yes', FILES), 0, 'Round 1 of patch: Succeeded')
    expect(read('starts')).toBe('\n')

    const status = () => shell('kobe node status --file change.yaml', { ...FILES, KUBERC: 'kuberc' })
    const preferences = { apiVersion: 'kubectl.config.k8s.io/v1', kind: 'Preference' }
    write('kuberc', stringify({ ...preferences, credentialPluginPolicy: 'DenyAll' }))
    await expectEnd(status(), 3, 'credentialPluginPolicy: DenyAll')
    expect(read('starts')).toBe('\n')
    write(
      'kuberc',
      stringify({
        ...preferences,
        credentialPluginPolicy: 'Allowlist',
        credentialPluginAllowlist: [{ command: './plugin' }],
      }),
    )
    await expectEnd(status(), 0)
    valid = 'another'
    expect(await expectEnd(status(), 3, 'Unauthorized', 'log in again')).not.toContain('Unreachable')
  })
})
