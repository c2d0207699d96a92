/** The time axis and the legend that the page's charts share. */
import { momentOf } from '../time.ts'

export const TimeAxis = ({ from, durationMs }: { from: string; durationMs: number }) => (
  <div class="axis">
    {[0, 0.25, 0.5, 0.75, 1].map((share) => (
      <span key={share}>{momentOf(Date.parse(from) + share * durationMs)}</span>
    ))}
  </div>
)

/** Renders a chart's legend. `tones` maps each label to the CSS class of its colour. */
export const Legend = ({ tones }: { tones: Readonly<Record<string, string>> }) => (
  <ul class="legend">
    {Object.entries(tones).map(([name, tone]) => (
      <li key={name}>
        <span class={`swatch ${tone}`} /> {name}
      </li>
    ))}
  </ul>
)
