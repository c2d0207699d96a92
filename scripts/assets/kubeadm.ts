/** What the kubeadm cluster of the tests needs beyond the control plane's images: further images, and etcdutl to restore a snapshot. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { buildImage } from '../image/build-image.ts'
import { digestOfFiles, sharedCache } from './cache.ts'
import { baseImages, containersDir, unpackBusybox } from './containers.ts'
import { controlPlaneImages, ensureControlPlaneImages, packPrograms } from './control-plane-images.ts'
import { goModule } from './go-module.ts'
import { packImage } from './image-archive.ts'
import { PACKAGED_KUBERNETES, previousKubernetes, programOf, testKubernetes } from './kubernetes.ts'

/** That of the example. The programs in it are those of the tests. */
const ETCD_TAG = '3.6.8-0'
/** kubeadm derives etcd's flags from its tag, and the packaged etcd 3.4 knows only those of 3.5. */
export const etcdTag = (): string => (testKubernetes() === PACKAGED_KUBERNETES ? '3.5.21-0' : ETCD_TAG)
const PAUSE_TAGS = ['3.10.1', '3.10.2']
const EXAMPLE = join(import.meta.dirname, '..', '..', 'examples', 'kubeadm')
const ETCDUTL = goModule('etcdutl', 'etcdutl', 1)

const archiveOf = (name: string): string => join(sharedCache('kubeadm-images'), `${name}.tar`)
const current = (program: string): string => programOf(testKubernetes(), program)

function withFolder(use: (folder: string) => void): void {
  const folder = mkdtempSync(`${archiveOf('work')}-`)
  try {
    // That of mkdtemp is closed to other users, and would become the root of an image.
    use(join(folder, 'files'))
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

const images = (): Record<string, (archive: string) => void> => ({
  [`etcd-${ETCD_TAG}-${testKubernetes()}`]: (archive) =>
    packPrograms([current('etcd'), current('etcdctl')], [...new Set([ETCD_TAG, etcdTag()])], archive),
  ...Object.fromEntries(
    [previousKubernetes(), testKubernetes()].map((version) => [
      `kube-scheduler-${version}`,
      (archive: string) => packPrograms([programOf(version, 'kube-scheduler')], [version], archive),
    ]),
  ),
  // Before an upgrade, kubeadm checks the cluster with a Job that asks this image for its version.
  [`pause-${PAUSE_TAGS.join('-')}`]: (archive) =>
    withFolder((files) => {
      unpackBusybox(join(containersDir() ?? '', 'bin', 'busybox'), files)
      packImage({
        files,
        archive,
        name: PAUSE_TAGS.map((tag) => `registry.k8s.io/pause:${tag}`),
        config: { Entrypoint: ['true'] },
      })
    }),
  [`upgrade-${testKubernetes()}-${digestOfFiles(['Dockerfile', 'upgrade.sh'].map((file) => join(EXAMPLE, file)))}`]: (
    archive,
  ) =>
    withFolder((context) => {
      cpSync(EXAMPLE, context, { recursive: true })
      for (const program of ['kubeadm', 'kubelet']) cpSync(current(program), join(context, program))
      const tag = `registry.example.com/kubeadm-upgrade:${testKubernetes()}`
      buildImage({ context, base: `docker-archive:${baseImages()[0]}`, tag, archive })
    }),
})

/** The files exist only after `ensureKubeadm`. */
export const kubeadmImages = (): string[] => [...controlPlaneImages(), ...Object.keys(images()).map(archiveOf)]

/** The folder of etcdutl, or undefined if it is not built. */
export const etcdutlDir = ETCDUTL.dir

export function ensureKubeadm(): string | { readonly skipped: string } {
  const missing = ensureControlPlaneImages()
  if (missing !== undefined) return missing
  mkdirSync(sharedCache('kubeadm-images'), { recursive: true })
  for (const [name, make] of Object.entries(images())) if (!existsSync(archiveOf(name))) make(archiveOf(name))
  return ETCDUTL.ensure((folder) => ETCDUTL.build('go.etcd.io/etcd/etcdutl/v3', join(folder, 'etcdutl')))
}
