/** Real programs beside an installation: an object store and an ingress controller. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { S3 } from '@aws-sdk/client-s3'
import { ensureTool } from '../../../scripts/assets/install-tools.ts'
import type { K3sWorld } from '../../support/harness/k3s-world.ts'
import { freePorts } from '../../support/harness/real-pair.ts'
import { eventually, start } from '../../support/run.ts'
import { openCrd } from './support.ts'

export const BUCKET = 'diagnostics'
export const S3_ENVIRONMENT = {
  AWS_ACCESS_KEY_ID: 'test-user',
  AWS_SECRET_ACCESS_KEY: 'test-password',
  AWS_EC2_METADATA_DISABLED: 'true',
}

/** Runs in a temporary folder. Returns the function that stops it. */
async function startTool(name: 'minio' | 'traefik', args: string[], env: Record<string, string>, readyText: string) {
  const program = ensureTool(name)
  if (typeof program !== 'string') throw new Error(program.skipped)
  const dir = mkdtempSync(join(tmpdir(), `kobe-${name}-`))
  const running = start(program, args, { cwd: dir, env: { HOME: dir, ...env } })
  const stop = async () => {
    running.child.kill('SIGKILL')
    await running.exited
    rmSync(dir, { recursive: true })
  }
  await eventually(`${name} listens`, 90_000, async () => running.output().includes(readyText)).catch(async (cause) => {
    await stop()
    throw new Error(running.output(), { cause })
  })
  return stop
}

export async function startMinio(ip: string) {
  const address = `${ip}:${(await freePorts())[0]}`
  const endpoint = `http://${address}`
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = S3_ENVIRONMENT
  const env = {
    MINIO_ROOT_USER: accessKeyId,
    MINIO_ROOT_PASSWORD: secretAccessKey,
    MINIO_UPDATE: 'off',
    MINIO_BROWSER: 'off',
  }
  const stop = await startTool('minio', ['server', '--address', address, 'data'], env, endpoint)
  const s3 = new S3({
    endpoint,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { accessKeyId, secretAccessKey },
  })
  await s3.createBucket({ Bucket: BUCKET })
  return { endpoint, s3, stop }
}

const TRAEFIK_KINDS = [
  'IngressRoute',
  'IngressRouteTCP',
  'IngressRouteUDP',
  'Middleware',
  'MiddlewareTCP',
  'ServersTransport',
  'ServersTransportTCP',
  'TLSOption',
  'TLSStore',
  'TraefikService',
]

/** With the providers that its own chart enables. */
export async function startTraefik(world: K3sWorld) {
  await world.apply(...TRAEFIK_KINDS.map((kind) => openCrd('traefik.io', kind, 'v1alpha1')))
  await world.host('wait', 'crd', '--all', '--for=condition=Established')
  const [port] = await freePorts()
  const args = [
    '--global.checknewversion=false',
    '--global.sendanonymoususage=false',
    `--entrypoints.websecure.address=127.0.0.1:${port}`,
    '--entrypoints.websecure.http.tls=true',
    '--providers.kubernetesingress',
    '--providers.kubernetescrd',
    '--log.level=INFO',
  ]
  const stop = await startTool('traefik', args, { KUBECONFIG: world.cluster.kubeconfigPath }, 'Starting provider')
  return { url: `https://localhost:${port}`, stop }
}
