import { Icon, type IconName } from './icon.tsx'

export type Tone = 'good' | 'busy' | 'held' | 'warn' | 'bad' | 'idle'
export type Look = readonly [tone: Tone, icon: IconName]

const LOOKS: readonly (readonly [Look, RegExp])[] = [
  [['good', 'check'], /^(Healthy|Ready|Running|Succeeded|Complete|InForce)$/],
  [['held', 'person'], /^(Leased|Bound)$/],
  [['warn', 'outdated'], /^(Outdated|Pinned|Restored)$/],
  [['warn', 'pause'], /^(Frozen|Cordoned|Backoff|Skipped|NodesLeftOut|Kept|Paused)$/],
  [['warn', 'clock'], /^(Pending|Queued|Untried)$/],
  [
    ['bad', 'alert'],
    /^(Fail(ing|ed)|Alert|Error|Unhealthy|Quarantined|Stalled|(Upgrade|Template)Failed|(Workload)?Down|Not ready)$/,
  ],
  [['idle', 'cross'], /^(Released|Expired|Cancelled|Refused|Superseded|Recycling)$/],
  [['idle', 'pause'], /^(Idle|Stopped|Created|Unknown)$/],
]

/** Returns the colour and the icon of a state. A state that is not listed in `LOOKS` is shown as work in progress. */
export const lookOf = (state: string): Look => LOOKS.find(([, states]) => states.test(state))?.[0] ?? ['busy', 'busy']

/** Returns the words for a state. A skipped node is "left out" everywhere, as it is in the CLI and in notifications. */
export const wordsOf = (state: string): string =>
  state === 'Skipped' ? 'Left out' : state.replace(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)

export function Badge({ state }: { state: string }) {
  const [tone, icon] = lookOf(state)
  return (
    <span class={`badge ${tone}`}>
      <Icon name={icon} />
      {wordsOf(state)}
    </span>
  )
}
