/** Programs that build the image, stand in for S3 and serve the Ingress, the older Helm, and chart-testing. Each is fetched on first use. */
import { join } from 'node:path'
import { sharedCache } from './cache.ts'
import { ensureConda } from './conda.ts'

const TOOLS = {
  minio: { packages: ['minio-server==2025.01.20.14.49.07'] },
  helm: { packages: ['kubernetes-helm==3.19.0'] },
  ct: { packages: ['chart-testing==3.14.0'] },
  traefik: { packages: ['traefik==3.7.1'] },
  buildah: { packages: ['buildah==1.43.0', 'netavark==1.17.2'], withDependencies: true },
} as const

const dirOf = (name: keyof typeof TOOLS): string => sharedCache(TOOLS[name].packages[0].replace('==', '-'))

export const helm3Path = (): string => join(dirOf('helm'), 'bin', 'helm')

export const ctPath = (): string => join(dirOf('ct'), 'bin', 'ct')

export const traefikPath = (): string => join(dirOf('traefik'), 'bin', 'traefik')

/** The path of the program, or why it cannot be installed on this machine. */
export function ensureTool(name: keyof typeof TOOLS): string | { readonly skipped: string } {
  const tool = TOOLS[name]
  const dir = ensureConda({ title: name, dir: dirOf(name), ...tool })
  return typeof dir === 'string' ? join(dir, 'bin', name) : dir
}
