/** Draws the members of a pool as tiles, which move from left to right as they are created, leased and recycled. */
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { Item } from '../live.ts'
import { type Look, lookOf } from './badge.tsx'
import { Icon } from './icon.tsx'

/** A member of a pool, with its lease if the user may see that. */
export type Member = Item<'members'> & { readonly lease?: Item<'leases'> | undefined }

/** The most members that are drawn as large tiles. A larger pool gets small tiles, which are not animated. */
const MAX_LARGE_TILES = 60

export const stateOf = ({ state }: Member): string => state.charAt(0).toUpperCase() + state.slice(1)

export const isUpgrading = (members: readonly Member[]): boolean =>
  members.some(({ outdated, state }) => outdated && state !== 'leased' && state !== 'quarantined')

export function MemberPicture({ pool, members }: { pool: Item<'pools'>; members: readonly Member[] }) {
  const target = Math.min(pool.policy.warmTarget, pool.limit)
  const isDense = Math.max(members.length, target) > MAX_LARGE_TILES
  const picture = useMovingTiles(!isDense)
  const lane = (...states: Member['state'][]) => members.filter(({ state }) => states.includes(state)).reverse()
  const failed = lane('unhealthy', 'quarantined')
  const places = { floor: isUpgrading(members) ? pool.floor : 0, target }
  return (
    <>
      <div ref={picture} class={isDense ? 'lanes dense' : 'lanes'}>
        <Lane title="Creating" members={lane('creating')} isDense={isDense} />
        <Lane title="Ready" members={lane('ready')} isDense={isDense} {...places} />
        <Lane title="Leased" members={lane('leased')} isDense={isDense} />
        <Lane title="Recycling" members={lane('recycling')} isDense={isDense} />
        {failed.length > 0 && <Lane title="Failed" members={failed} isDense={isDense} />}
      </div>
      {members.some(({ outdated }) => outdated) && (
        <ul class={isDense ? 'legend dense' : 'legend'}>
          <li>
            <span class="tile good">
              <Icon name="check" />
            </span>
            Current
          </li>
          <li>
            <span class="tile warn outdated">
              <Icon name="outdated" />
            </span>
            Outdated
          </li>
          {places.floor > 0 && (
            <li>
              <span class="floor" /> Floor: the upgrade leaves {pool.floor} ready
            </li>
          )}
        </ul>
      )}
    </>
  )
}

interface LaneProps {
  readonly title: string
  readonly members: readonly Member[]
  readonly isDense: boolean
  readonly floor?: number
  /** The number of slots that the lane shows even if they are empty. */
  readonly target?: number
}

/** The most empty slots that are drawn, because a user may set a warm target far above the members that exist. */
const MAX_VACANT = 500

function Lane({ title, members, isDense, floor = 0, target = 0 }: LaneProps) {
  const outdated = members.filter((member) => member.outdated).length
  const vacant = Math.min(Math.max(floor, target) - members.length, MAX_VACANT)
  const tiles = [
    ...members.map((member) => <Tile key={member.name} member={member} isDense={isDense} />),
    ...Array.from({ length: vacant }, (_, index) => <span key={index} class="tile vacant" />),
  ]
  if (floor > 0) tiles.splice(floor, 0, <span key="floor" class="floor" />)
  return (
    <div class={`lane lane-${title.toLowerCase()}`} style={{ '--tiles': Math.max(members.length, target) }}>
      <div class="label" role="img" aria-label={`${title}: ${members.length}, of which ${outdated} outdated`}>
        {title} <b>{members.length}</b>
      </div>
      <div class="tiles">{tiles}</div>
    </div>
  )
}

function Tile({ member, isDense }: { member: Member; isDense: boolean }) {
  const { name, state, outdated, message, lease } = member
  const [tone, icon]: Look = lookOf(outdated && state === 'ready' ? 'Outdated' : stateOf(member))
  const title = [`${name}: ${state}`, lease && `held by ${lease.holder}`, outdated && 'outdated', message]
    .filter(Boolean)
    .join(', ')
  const shared = { class: `tile ${tone}${outdated ? ' outdated' : ''}`, title, 'data-name': name }
  const face = !isDense && (
    <>
      <Icon name={icon} />#{/\d+$/.exec(name)?.[0]}
    </>
  )
  if (lease === undefined)
    return (
      <span {...shared} aria-hidden="true">
        {face}
      </span>
    )
  return (
    <a {...shared} href={`#/leases?q=${lease.name}`} aria-label={title}>
      {face}
    </a>
  )
}

/** Animates each tile from its position in the previous render to its new one. Returns the ref for the tiles' container. */
function useMovingTiles(isEnabled: boolean) {
  const picture = useRef<HTMLDivElement>(null)
  const places = useRef(new Map<string | null, readonly [x: number, y: number]>())
  useLayoutEffect(() => {
    if (!isEnabled || matchMedia('(prefers-reduced-motion: reduce)').matches) return
    const before = places.current
    places.current = new Map()
    for (const tile of picture.current?.querySelectorAll<HTMLElement>('[data-name]') ?? []) {
      const name = tile.getAttribute('data-name')
      const [x, y] = before.get(name) ?? [tile.offsetLeft, tile.offsetTop]
      places.current.set(name, [tile.offsetLeft, tile.offsetTop])
      const translate = `${x - tile.offsetLeft}px ${y - tile.offsetTop}px`
      if (translate !== '0px 0px') tile.animate({ translate: [translate, '0 0'] }, { duration: 450, easing: 'ease' })
    }
  })
  return picture
}
