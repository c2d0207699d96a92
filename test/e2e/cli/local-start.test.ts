/** Under `--local`, the cluster starts before its operator, which must then take it over unnoticed. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { shell } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'

async function job(script: string, flags = '') {
  const kobe = createTestKobe()
  onTestFinished(() => kobe.dispose())
  writeFileSync(join(kobe.dir, 'job.sh'), script)
  const result = await shell(kobe, `kobe with-lease --local ${flags} -- sh -e job.sh`)
  return { ...result, read: (name: string) => readFileSync(join(kobe.dir, name), 'utf8').trim() }
}

describe.runIf(needs('kubectl'))('the first cluster', { timeout: 240_000 }, () => {
  test('keeps its objects, its watches, its token and its expiry when the operator starts', async () => {
    const { code, stderr, read } = await job(`
      kubectl create configmap before
      kubectl wait configmap/before --for=jsonpath={.data.state}=after --timeout=200s & watch=$!
      echo "$KOBE_LEASE_ID $KOBE_CLUSTER $KOBE_EXPIRES_AT" > told
      kobe list -o json > leases
      kubectl patch configmap before -p '{"data":{"state":"after"}}'
      wait $watch
      kobe lease --from "$KOBE_LEASE_ID" --kubeconfig fork
      kubectl --kubeconfig fork get configmap before`)
    expect(code, stderr).toBe(0)
    const [id, cluster_name, expires_at] = read('told').split(' ')
    expect(JSON.parse(read('leases'))).toMatchObject([{ id, cluster_name, expires_at, phase: 'Bound' }])
  })

  test('is taken over although its command has broken it', async () => {
    const { code, stdout, stderr } = await job(`
      kubectl delete node --all
      kubectl delete serviceaccount default
      kobe extend "$KOBE_LEASE_ID" --ttl 10m
      kobe list`)
    expect(code, stderr).toBe(0)
    expect(stdout).toContain('Bound')
  })

  test('refuses a wrong token, and serves a path without the lease and a ServiceAccount', async () => {
    const { code, stderr, read } = await job(`
      kubectl get --raw /version
      token=$(kubectl create token default)
      if kubectl --token wrong get namespaces 2> refusal; then exit 1; fi
      kubectl --token "$token" auth whoami > whoami`)
    expect(code, stderr).toBe(0)
    expect(read('refusal')).toContain('must be logged in')
    expect(read('whoami')).toContain('system:serviceaccount:default:default')
  })

  test('is lost to a job that releases it', async () => {
    const { code, stderr } = await job('kobe release "$KOBE_LEASE_ID"')
    expect({ code, stderr }).toMatchObject({ code: 125, stderr: expect.stringContaining('has ended') })
  })

  test('waits for admission if that may change the request', async () => {
    const { stdout, stderr } = await job('echo "$KOBE_EXPIRES_AT"', '--ttl 48h')
    expect(Math.round((Date.parse(stdout.trim()) - Date.now()) / 3_600_000), stderr).toBe(24)
  })
})
