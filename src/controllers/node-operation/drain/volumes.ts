/**
 * Tracks which PersistentVolumeClaims have a volume attached to the nodes of a batch. One list of VolumeAttachments
 * serves the whole batch.
 */

import { PERSISTENT_VOLUMES, type PersistentVolume, VOLUME_ATTACHMENTS } from '../../../api/builtin/storage.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { listIfServed } from '../../../kube/list-in-pages.ts'

export class AttachedVolumes {
  #claimsByNode = new Map<string, Set<string>>()
  /** The claim of each PersistentVolume, by volume name. The volumes are listed again only when an unknown one is attached. */
  readonly #claims = new Map<string, string | undefined>()

  /** Returns the claims attached to a node as of the last `refresh`, each as `namespace/name`. */
  claimsOn(node: string): ReadonlySet<string> {
    return this.#claimsByNode.get(node) ?? new Set()
  }

  /**
   * Reads which claims are attached to these nodes.
   * @throws KubeError if the VolumeAttachments or PersistentVolumes cannot be listed
   */
  async refresh(client: KubeClient, nodes: ReadonlySet<string>): Promise<void> {
    const specs = await listIfServed(client, VOLUME_ATTACHMENTS, ({ spec }) => spec)
    const attached = specs.flatMap(({ nodeName: node, source }) => {
      const volume = source.persistentVolumeName
      return volume !== undefined && nodes.has(node) ? { node, volume } : []
    })
    const unknown = attached.filter(({ volume }) => !this.#claims.has(volume))
    if (unknown.length > 0) {
      const claims = new Map(await listIfServed(client, PERSISTENT_VOLUMES, claimOf))
      for (const { volume } of unknown) this.#claims.set(volume, claims.get(volume))
    }
    const byNode = [...Map.groupBy(attached, ({ node }) => node)]
    this.#claimsByNode = new Map(
      byNode.map(([node, own]) => [node, new Set(own.flatMap(({ volume }) => this.#claims.get(volume) ?? []))]),
    )
  }
}

const claimOf = ({ metadata, spec }: PersistentVolume) =>
  [metadata.name, spec?.claimRef && `${spec.claimRef.namespace}/${spec.claimRef.name}`] as const
