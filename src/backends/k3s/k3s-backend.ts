/** Implements the backend `k3s`. Each member is a set of privileged pods on the host cluster, each with its own kubelet and containerd. */
import { gatesFor } from '../../api/v1alpha1/pool-policy.ts'
import type { Backend } from '../backend.ts'
import { createHostBackend, type HostBackendOptions } from '../parts/pods/host-backend.ts'
import { MEMBER_KINDS } from '../parts/pods/kinds.ts'
import type { HostDriver } from '../parts/pods/member.ts'
import { databaseName, removeDatabase } from './datastore.ts'
import { k3sRenderer } from './k3s-renderer.ts'
import { provision } from './provision.ts'
import { isEphemeral, usesDatastore } from './render/input.ts'
import { ignoredSettings, unsupportedSettings } from './unsupported.ts'

const CAPABILITIES = {
  supportsVerifiedDestroy: true,
  gates: gatesFor('containers'),
  runsBootstrapJobs: true,
  // The limit is low because each starting control plane keeps a CPU core busy.
  maxConcurrentCreates: 4,
}

const DRIVER: HostDriver = {
  ...k3sRenderer,
  capabilities: () => CAPABILITIES,
  unsupported: unsupportedSettings,
  ignoredSettings,
  kinds: MEMBER_KINDS,
  apiService: 'server',
  rightsHint: 'that deploy/rbac/members.yaml is applied to it',
  namespaceOf: ({ backend, namespace }) => backend.k3s?.namespace ?? namespace,
  isEphemeral,
  provision,
  async findOutside({ target }) {
    const name = databaseName(target)
    return usesDatastore(target) ? [{ kind: 'Database', name, uid: name }] : []
  },
  async removeOutside(member, objects) {
    if (usesDatastore(member.target)) await removeDatabase(member, objects)
    return []
  },
}

export const createK3sBackend = (options: HostBackendOptions): Backend => createHostBackend(DRIVER, options)
