/** Defines `spec.drain.makeRoom` of a ManagedCluster, with which Kobe asks an autoscaler for room before it evicts a pod. */

import type { Static } from '@sinclair/typebox'
import { DNS_LABEL, defaulted, name, object } from '../field.ts'

export const DEFAULT_ROOM = { namespace: 'kube-system', image: 'registry.k8s.io/pause:3.10' } as const

export const MakeRoomSchema = object(
  'If this field is set, Kobe creates a placeholder pod for each pod that fits on no other node, and evicts only after an autoscaler has added nodes for them. It needs the role `kobe-make-room`, and has no effect on rotations and forced drains.',
  {
    namespace: defaulted(
      name('Namespace of the placeholders in the managed cluster.', { pattern: DNS_LABEL, maxLength: 63 }),
      DEFAULT_ROOM.namespace,
    ),
    image: defaulted(
      name('Image of the placeholders. It need not start, and must not exit if it does.', { maxLength: 512 }),
      DEFAULT_ROOM.image,
    ),
  },
)

export type MakeRoom = Static<typeof MakeRoomSchema>
