/** What no write of the syncer may do, and where the world must come to rest. */

import type { ConfigMap } from '../../../src/api/builtin/core.ts'
import { isFinished } from '../../../src/api/builtin/pod.ts'
import { isDeleting } from '../../../src/api/resource.ts'
import { guestOf } from '../../../src/core/sync/names.ts'
import { isHostCopy } from '../../../src/core/sync/plan.ts'
import { AT, type Config, viewOf, type World, type Write, within } from './world.ts'

/**
 * Judges a write that was applied. A late write is not judged for what it creates, because nothing can fence a creation;
 * what follows from it is judged like everything else.
 */
export function judge(before: World, write: Write, after: World, isLate: boolean): string[] {
  const { guestPod, hostPod, guestClaim, hostClaim, isStoreLost } = viewOf(before)
  const now = viewOf(after)
  const does = (verb: string, at: string): boolean => write.verb === verb && write.at === at
  const isPaired = hostPod !== undefined && isHostCopy(hostPod, guestPod)
  const isLiving = isPaired && !isDeleting(guestPod!) && !isDeleting(hostPod)
  const isRunning = hostPod?.spec.nodeName !== undefined && !isFinished(hostPod)
  const createsPod = does('create', AT.hostPod) && !isLate
  const rules: Record<string, unknown> = {
    'S1: the name of a host pod is freed while its containers run':
      does('delete', AT.hostPod) && isRunning && !now.hostPod,
    'S2: a guest pod that was scheduled gets a second host pod': createsPod && guestPod?.spec.nodeName,
    'S3: the host pod of a living guest pod is deleted': does('delete', AT.hostPod) && isLiving,
    'S4: a guest pod is deleted although its host pod lives': does('delete', AT.guestPod) && isLiving && !isLate,
    'S5: a guest pod is removed before its phase is final':
      does('delete', AT.guestPod) && guestPod?.spec.nodeName && !now.guestPod && !isFinished(guestPod),
    'S6: the data of a living claim is deleted': does('delete', AT.hostClaim) && isHostCopy(hostClaim!, guestClaim),
    'S7: a claim that had data gets an empty volume':
      does('create', AT.hostClaim) && !isLate && guestClaim?.spec.volumeName && isHostCopy(now.hostClaim!, guestClaim),
    'S8: something is deleted because the store is empty': write.verb === 'delete' && isStoreLost && !isLate,
    'S9: a living claim is reported as lost':
      guestClaim?.status?.phase !== 'Lost' && now.guestClaim?.status?.phase === 'Lost' && hostClaim && !isLate,
    'S10: the token of a running pod is deleted':
      does('delete', AT.token) && isRunning && isLiving && isHostCopy(before.objects[AT.token]!, guestPod),
  }
  return Object.keys(rules).filter((rule) => rules[rule])
}

export function match(world: World, config: Config): 'yes' | 'excused' | { missing: string } {
  if (viewOf(world).isStoreLost) return 'excused'
  const missing = missingForClaim(world) ?? missingForPod(world, config)
  return missing === undefined ? 'yes' : { missing }
}

function missingForClaim(world: World): string | undefined {
  const { guestClaim, hostClaim } = viewOf(world)
  const volumes = Object.keys(within(world.objects, 'guest/persistentvolumes'))
  if (hostClaim !== undefined && !isHostCopy(hostClaim, guestClaim)) return 'a claim is left on the host'
  if (volumes.length !== (guestClaim ? 1 : 0)) return `there are ${volumes.length} stand-in volumes`
  if (guestClaim === undefined || guestClaim.status?.phase === (hostClaim ? 'Bound' : 'Lost')) return undefined
  return `the claim is ${guestClaim.status?.phase}`
}

function missingForPod(world: World, config: Config): string | undefined {
  const { guestPod, hostPod, hostClaim } = viewOf(world)
  const [token, hostMap, guestMap] = [AT.token, AT.hostMap, AT.guestMap].map(
    (at) => world.objects[at] as ConfigMap | undefined,
  )
  const left = [hostPod, token].find((hostCopy) => hostCopy !== undefined && !isHostCopy(hostCopy, guestPod))
  if (left !== undefined) return `${left.metadata.name} of ${guestOf(left)?.uid} is left on the host`
  if (guestPod === undefined) return hostMap && 'a ConfigMap is left on the host'
  if (isDeleting(guestPod)) return 'the guest pod is terminating'
  if (isFinished(guestPod)) return undefined
  if (config.pod === 'claim' && hostClaim === undefined && hostPod === undefined) return undefined
  if (guestPod.status?.phase !== 'Running' || hostPod?.status?.phase !== 'Running') return 'the pod does not run'
  if (config.pod === 'claim') return undefined
  if (token === undefined) return 'the token is missing'
  return hostMap?.data?.['text'] === guestMap?.data?.['text'] ? undefined : 'the ConfigMap differs'
}
