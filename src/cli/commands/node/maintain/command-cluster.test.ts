import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { CommandCluster } from './command-cluster.ts'

const dir = mkdtempSync(join(tmpdir(), 'kobe-command-cluster-'))
afterAll(() => rmSync(dir, { recursive: true }))

/** Writes a kubeconfig whose context, cluster and user are all called `name`. */
function kubeconfig(host: string, name: string): string {
  const config = {
    'current-context': name,
    contexts: [{ name, context: { cluster: name, user: name } }],
    clusters: [{ name, cluster: { server: `https://${host}.example` } }],
    users: [{ name, user: { token: 'secret' } }],
  }
  const path = join(dir, `${host}-${name}`)
  writeFileSync(path, JSON.stringify(config))
  return path
}

function open(context: string, ofRun: string, ofCaller: string, { inCluster = false, env = {} } = {}) {
  const cluster = new CommandCluster(
    { context, server: 'https://prod.example', credentials: { inCluster } },
    { ofRun: [ofRun], ofCaller: [ofCaller] },
    env,
  )
  onTestFinished(() => cluster.close())
  const { variables } = cluster.open(['patch'])
  const [first = '', ...files] = variables['KUBECONFIG']!.split(delimiter)
  // Some clients take the current context from the last file.
  if (files.length > 0) expect(files.pop()).toBe(first)
  return { cluster, other: cluster.otherContext, variables, files, first: JSON.parse(readFileSync(first, 'utf8')) }
}

test('the context is fixed even if it is the current one, which the user may switch during the run', () => {
  const prod = kubeconfig('prod', 'prod')
  const { other, files, first } = open('prod', prod, prod)
  expect([other, files]).toEqual([undefined, [prod]])
  expect(first).toEqual({ apiVersion: 'v1', kind: 'Config', 'current-context': 'prod' })
})

test('two starts of one command share no file while both are running', () => {
  const prod = kubeconfig('prod', 'prod')
  const { cluster, variables } = open('prod', prod, prod)
  const second = cluster.open(['patch'])
  expect(second.variables).not.toEqual(variables)
  second.close()
  expect(cluster.open(['patch']).variables).toEqual(second.variables)
})

test("with another kubeconfig, a command can still name the caller's contexts", () => {
  const [prod, dev] = [kubeconfig('prod', 'prod'), kubeconfig('dev', 'dev')]
  expect(open('prod', prod, dev)).toMatchObject({ files: [prod, dev], variables: { KOBE_CALLER_CONTEXT: 'dev' } })
})

test('two kubeconfigs with the same names are told apart by their servers, and are not merged', () => {
  const [prod, dev] = [kubeconfig('prod', 'default'), kubeconfig('dev', 'default')]
  expect(open('default', prod, dev)).toMatchObject({
    other: { context: 'default', server: 'https://dev.example' },
    files: [prod],
    variables: { KOBE_CALLER_KUBECONFIG: dev },
  })
})

test('in a pod, the context refers to the mounted token', () => {
  const name = 'in-cluster'
  expect(open(name, join(dir, 'none'), join(dir, 'none'), { inCluster: true })).toMatchObject({
    other: undefined,
    files: [],
    variables: { KOBE_KUBE_CONTEXT: name },
    first: {
      'current-context': name,
      contexts: [{ name, context: { cluster: name, user: name } }],
      clusters: [{ name, cluster: { server: 'https://prod.example' } }],
      users: [{ name, user: { tokenFile: join('/var/run/secrets/kubernetes.io/serviceaccount', 'token') } }],
    },
  })
})

test("variables that choose a context are the run's, but only where they would lead elsewhere", () => {
  const prod = kubeconfig('prod', 'prod')
  const variablesIn = (env: object) => open('prod', prod, prod, { env }).variables
  expect(variablesIn({})).not.toHaveProperty('K8S_AUTH_CONTEXT')
  expect(variablesIn({ KUBERNETES_SERVICE_HOST: 'kubernetes' })).toMatchObject({ K8S_AUTH_CONTEXT: 'prod' })
  const variables = variablesIn({ HELM_KUBECONTEXT: 'dev', K8S_AUTH_KUBECONFIG: 'dev.yaml' })
  expect(variables).toMatchObject({ HELM_KUBECONTEXT: 'prod', K8S_AUTH_KUBECONFIG: variables['KUBECONFIG'] })
})
