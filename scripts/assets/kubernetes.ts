/**
 * The real Kubernetes programs for tests, from conda-forge, in the cache that all checkouts share: etcd, the API server and its
 * controllers, kubelet, kube-proxy, kubeadm, kubectl, CoreDNS and the CNI plugins. `npm run assets`; takes seconds, once per
 * machine. KUBEBUILDER_ASSETS, when set, is where the API server, its controllers and etcd are taken from.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { sharedCache } from './cache.ts'
import { ensureConda } from './conda.ts'

const VERSION = '1.34.3'

/** Each package is pinned to one build by its digest. None of them needs a library. */
const PACKAGES = [
  `kubernetes-server[version='==${VERSION}',sha256=631a0431adb3dde7c9599b4dc0f8b8b2c53d2c7bb3b1dc558f66adef0024c907]`,
  `kubernetes-node[version='==${VERSION}',sha256=d1f62e267993e810823d9feecd9937b0295115d285a703e345630a9df4131c16]`,
  `kubernetes-client[version='==${VERSION}',sha256=1d64241b9bc5bd6513094543b98e19ce80918b9df392cee6e001aebaafadcc8e]`,
  "etcd[version='==3.4.16',sha256=0ecaf7feef2caa0eb0d9f7fb5054c40a54d269167020ec870f8697617361e8a4]",
  "cni-plugins[version='==1.3.0',sha256=0bc7985c802700112d0e6de90bebf300518a7bf68d2767b5654ce7f90bc98245]",
  "coredns[version='==1.8.4',sha256=c08a38880c25d4e5ac2be81f308530d3be55a25b7ee6cbeea67552a449273c7e]",
]

const dir = (): string => sharedCache(`kubernetes-${VERSION}`)

/** The folder of all the programs above, or undefined when they were not installed on this machine. */
export function kubernetesDir(): string | undefined {
  return existsSync(dir()) ? dir() : undefined
}

/** The folder of kube-apiserver, kube-controller-manager and etcd, or undefined when they were neither given nor installed. */
export function assetsDir(given: string | undefined = process.env['KUBEBUILDER_ASSETS']): string | undefined {
  const installed = kubernetesDir()
  const candidates = [...(given ? [given] : []), ...(installed === undefined ? [] : [join(installed, 'bin')])]
  return candidates.find((bin) => existsSync(join(bin, 'kube-apiserver')) && existsSync(join(bin, 'etcd')))
}

/** Returns the folder of the programs, installing them if needed, or the reason why this machine cannot get them. */
export function ensureKubernetes(): string | { readonly skipped: string } {
  return ensureConda({ title: `Kubernetes ${VERSION}`, dir: dir(), packages: PACKAGES })
}
