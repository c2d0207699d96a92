/** Renders the volumes and volume mounts of a k3s member's pods. */
import { usesClaim } from '../../parts/render/claim.ts'
import type { Block } from '../../parts/render/manifest.ts'
import { hasMirrors, hasRegistries, type K3sInput, type K3sRole, settingsOf } from './input.ts'

interface Mounted {
  readonly mount: Block
  /** The pod's volume. It is absent if the volume comes from a claim template, or if another entry already declares it. */
  readonly volume?: Block
}

export const DATA_DIR = '/var/lib/rancher/k3s'
export const ADMIN_KUBECONFIG = `${DATA_DIR}/server/cred/admin.kubeconfig`
export const KUBELET_DIR = '/var/lib/kubelet'
export const TOKEN_DIR = '/var/lib/kobe/token'
export const AUTHORITIES_DIR = '/etc/kobe/authorities'
export const REGISTRIES_DIR = '/etc/kobe/registries'
export const ARCHIVES_DIR = '/var/lib/kobe/images'
const DATASTORE_DIR = '/etc/kobe/datastore'
export const DATASTORE_CA = `${DATASTORE_DIR}/ca.crt`
const AUTHORITY_FILES = ['server-ca.crt', 'server-ca.key', 'client-ca.crt', 'client-ca.key']

export function podVolumes(input: K3sInput, role: K3sRole): { volumeMounts: Block[]; volumes: Block[] } {
  const all = [token(input), nodePassword(input), data(input, role), KUBELET]
  if (role === 'server') all.push(authorities(input), ...datastoreCa(input))
  all.push(...registries(input), ...archives(input))
  return { volumeMounts: all.map(({ mount }) => mount), volumes: all.flatMap(({ volume }) => (volume ? [volume] : [])) }
}

const token = ({ name }: K3sInput): Mounted => ({
  mount: { name: 'token', mountPath: TOKEN_DIR, readOnly: true },
  volume: {
    name: 'token',
    secret: { secretName: `${name}-token`, items: [{ key: 'token', path: 'token' }], defaultMode: 0o400 },
  },
})

/**
 * Mounts the node password from a Secret, so that it survives the pod. k3s refuses a node that comes back under the
 * same name with another password.
 */
const nodePassword = ({ name }: K3sInput): Mounted => ({
  mount: { name: 'node-password', mountPath: '/etc/rancher/node/password', subPath: 'password', readOnly: true },
  volume: {
    name: 'node-password',
    secret: { secretName: `${name}-token`, items: [{ key: 'node-password', path: 'password' }], defaultMode: 0o400 },
  },
})

const authorities = ({ name }: K3sInput): Mounted => ({
  mount: { name: 'authorities', mountPath: AUTHORITIES_DIR, readOnly: true },
  volume: {
    name: 'authorities',
    secret: {
      secretName: `${name}-authorities`,
      items: AUTHORITY_FILES.map((key) => ({ key, path: key })),
      defaultMode: 0o400,
    },
  },
})

/**
 * Returns the volume for k3s's data folder. Agents need it too, because containerd cannot put its overlays on the
 * overlay file system that is the container's root.
 */
function data(input: K3sInput, role: K3sRole): Mounted {
  const mount = { name: 'data', mountPath: DATA_DIR }
  return role === 'server' && usesClaim(input) ? { mount } : { mount, volume: { name: 'data', emptyDir: {} } }
}

/** The volume for the kubelet's folder. It holds the emptyDir volumes of guest pods, which should survive a restart of the container. */
const KUBELET: Mounted = {
  mount: { name: 'kubelet', mountPath: KUBELET_DIR },
  volume: { name: 'kubelet', emptyDir: {} },
}

function registries(input: K3sInput): Mounted[] {
  const name = 'registries'
  const source = `${input.name}-registries`
  const mount = { name, mountPath: '/etc/rancher/k3s/registries.yaml', subPath: 'registries.yaml', readOnly: true }
  if (!hasRegistries(input)) return hasMirrors(input) ? [{ mount, volume: { name, configMap: { name: source } } }] : []
  return [
    { mount, volume: { name, secret: { secretName: source, defaultMode: 0o400 } } },
    { mount: { name, mountPath: REGISTRIES_DIR, readOnly: true } },
  ]
}

function archives(input: K3sInput): Mounted[] {
  const { claimName, hostPath } = settingsOf(input).imageArchives ?? {}
  if (claimName === undefined && hostPath === undefined) return []
  const source =
    claimName === undefined
      ? { hostPath: { path: hostPath, type: 'Directory' } }
      : { persistentVolumeClaim: { claimName, readOnly: true } }
  return [{ mount: { name: 'images', mountPath: ARCHIVES_DIR, readOnly: true }, volume: { name: 'images', ...source } }]
}

function datastoreCa({ name, datastoreEndpoint = '' }: K3sInput): Mounted[] {
  if (URL.parse(datastoreEndpoint)?.searchParams.get('sslrootcert') !== DATASTORE_CA) return []
  const secret = { secretName: `${name}-datastore`, items: [{ key: 'ca.crt', path: 'ca.crt' }] }
  return [
    { mount: { name: 'datastore', mountPath: DATASTORE_DIR, readOnly: true }, volume: { name: 'datastore', secret } },
  ]
}
