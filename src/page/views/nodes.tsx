/** Shows the nodes of a cluster, by group and zone. */
import { plural } from '../../base/plural.ts'
import type { Item } from '../live.ts'
import { Badge, lookOf, wordsOf } from '../parts/badge.tsx'
import { Icon } from '../parts/icon.tsx'
import { Card, Empty, Filter, List, Loading, NoMatch, Notice, Remarks } from '../parts/layout.tsx'
import { Sentence } from '../parts/prose.tsx'
import { filtered, parameter } from '../route.ts'

type Group = Item<'clusters'>['groups'][number]
type Step = Item<'operations'>['nodes'][number]
type Node = Item<'nodes'> & { readonly state: string }

/** The most nodes that are drawn as large tiles. A larger group gets small tiles. */
const MAX_LARGE_TILES = 36

function stateOf({ ready, machine, cordoned, outdated, unread }: Item<'nodes'>): string {
  if (machine !== undefined && machine !== 'Running') return machine
  if (ready === false) return 'Not ready'
  if (cordoned) return 'Cordoned'
  if (outdated) return 'Outdated'
  if (unread && unread.knownAt === undefined) return 'Unknown'
  return ready ? 'Ready' : (machine ?? 'Unknown')
}

interface NodesProps {
  readonly cluster: Item<'clusters'>
  readonly nodes: readonly Item<'nodes'>[] | undefined
  readonly steps: readonly Step[]
  /** Whether the failed operation has given its nodes their former settings back. */
  readonly wereRestored: boolean
}

export function Nodes({ cluster, nodes, steps, wereRestored }: NodesProps) {
  const stepOf = new Map(steps.map(({ name, step }) => [name, step]))
  const all = (nodes ?? []).map((node): Node => {
    const [step, own] = [stepOf.get(node.name), stateOf(node)]
    return { ...node, state: wereRestored && step === 'Failed' && own === 'Outdated' ? 'Restored' : (step ?? own) }
  })
  const unread = all.find((node) => node.unread)?.unread
  const zones = [...new Set(all.map(({ zone }) => zone))].sort()
  const shown = filtered(all, ({ name, group, zone, state }) => [
    name,
    group,
    zone && `zone:${zone}`,
    state,
    wordsOf(state),
  ])
  return (
    <Card title="Nodes" tools={<Filter of="nodes" />}>
      {nodes === undefined && <Loading what="nodes" />}
      {nodes?.length === 0 && (
        <Empty title="No nodes are known">
          Kobe may not reach the cluster or its provider. <code>kobe cluster show {cluster.name}</code> says why.
        </Empty>
      )}
      {unread && (
        <Notice tone="warn">
          <Sentence
            text={`${unread.cause}. ${unread.knownAt ? `Their settings are shown as of ${unread.knownAt}` : 'Their settings are unknown'}`}
          />
        </Notice>
      )}
      {all.length > 0 && shown.length === 0 && <NoMatch />}
      <Remarks
        lines={all.flatMap(({ name, replaces }) =>
          replaces ? `${name} is an extra machine, which is to replace ${replaces}` : [],
        )}
      />
      {cluster.groups.map((group) => (
        <GroupMap
          key={group.name}
          group={group}
          zones={zones}
          nodes={shown.filter((node) => node.group === group.name)}
        />
      ))}
    </Card>
  )
}

function GroupMap({ group, zones, nodes }: { group: Group; zones: readonly (string | undefined)[]; nodes: Node[] }) {
  if (nodes.length === 0) return null
  const isDense = nodes.length > MAX_LARGE_TILES
  const byZone = Map.groupBy(nodes, ({ zone }) => zone)
  return (
    <div class="group">
      <div>
        <h3>{group.name}</h3>
        <Settings group={group} nodes={nodes} />
      </div>
      <div>
        {isDense && <Summary nodes={nodes} />}
        <div class={isDense ? 'zones dense' : 'zones'}>
          {zones.map((zone) => (
            <div key={zone} class="lane">
              <div class="label">{zone === undefined ? 'No zone' : `Zone ${zone}`}</div>
              {isDense ? <Dots nodes={byZone.get(zone) ?? []} /> : <Tiles nodes={byZone.get(zone) ?? []} />}
            </div>
          ))}
        </div>
      </div>
    </div>
  )
}

/** The most differences that are listed beside a group. The tiles give those of each node. */
const MAX_DIFFERENCES = 3

/** Shows the settings that the nodes have. A setting that some lack is shown only beside what those have instead. */
function Settings({ group, nodes }: { group: Group; nodes: readonly Node[] }) {
  const { offering, rootDiskSizeGB, image } = group.settings
  const differing = [...Map.groupBy(nodes, ({ outdated }) => outdated)].filter(([difference]) => difference)
  const met = [offering, rootDiskSizeGB && `${rootDiskSizeGB} GB`, image].filter(
    (value) => value && !differing.some(([difference]) => difference?.includes(`wanted ${value}`)),
  )
  return (
    <>
      {differing.slice(0, MAX_DIFFERENCES).map(([difference, { length }]) => (
        <p key={difference} class="muted">
          {plural(length, 'node')}: {difference}
        </p>
      ))}
      {!nodes.some(({ unread }) => unread && !unread.knownAt) && <p class="muted">{met.join(' · ')}</p>}
    </>
  )
}

const Tiles = ({ nodes }: { nodes: readonly Node[] }) => (
  <ul class="nodes">
    {nodes.map(({ name, state, outdated }) => (
      <li key={name} class={`node ${lookOf(state)[0]}`} title={outdated}>
        <Icon name={lookOf(state)[1]} />
        <strong>{name}</strong>
        <span>{wordsOf(state)}</span>
      </li>
    ))}
  </ul>
)

const countsOf = (nodes: readonly Node[]) =>
  [...Map.groupBy(nodes, ({ state }) => state)].map(([state, { length }]) => ({
    state,
    text: `${length} ${wordsOf(state)}`,
  }))

const dotClass = (state: string): string => `dot ${lookOf(state)[0]}${state === 'Outdated' ? ' outdated' : ''}`

function Dots({ nodes }: { nodes: readonly Node[] }) {
  const label = countsOf(nodes).map(({ text }) => text)
  return (
    <div class="tiles" role="img" aria-label={label.join(', ') || 'No nodes'}>
      {nodes.map(({ name, state }) => (
        <span key={name} class={dotClass(state)} title={`${name}: ${wordsOf(state)}`} />
      ))}
    </div>
  )
}

/** Lists the nodes of a large group that need attention or match the filter, because its small tiles show no names. */
function Summary({ nodes }: { nodes: readonly Node[] }) {
  const listed = parameter('q') ? nodes : nodes.filter(({ state }) => state !== 'Ready' && state !== 'Outdated')
  return (
    <>
      <ul class="legend">
        {countsOf(nodes).map(({ state, text }) => (
          <li key={state}>
            <span class={dotClass(state)} /> {text}
          </li>
        ))}
      </ul>
      <List class="rows" items={listed} first={10}>
        {({ name, state, outdated, zone }) => (
          <>
            <strong>{name}</strong>
            <span>
              <Badge state={state} />
            </span>
            <span class="muted">{outdated}</span>
            <span class="muted end">{zone}</span>
          </>
        )}
      </List>
    </>
  )
}
