const PATHS = {
  check: 'M3.5 8.5l3 3 6-7',
  outdated: 'M13 8a5 5 0 1 1-1.6-3.7M12 1.8v3h-3',
  busy: 'M8 2.5A5.5 5.5 0 1 1 2.5 8',
  person: 'M8 7.5a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5zM3 13.5c.6-2.3 2.6-3.5 5-3.5s4.4 1.2 5 3.5',
  alert: 'M8 2.2l6.3 11.3H1.7zM8 6.7v2.8M8 11.5v.1',
  pause: 'M5.5 3.5v9M10.5 3.5v9',
  cross: 'M4 4l8 8M12 4l-8 8',
  clock: 'M8 14A6 6 0 1 0 8 2a6 6 0 0 0 0 12zM8 5v3.2l2 1.3',
  info: 'M8 14A6 6 0 1 0 8 2a6 6 0 0 0 0 12zM8 7.5V11M8 5.2v.1',
  arrow: 'M3 8h10M9.5 4.5L13 8l-3.5 3.5',
  search: 'M7 11.5a4.5 4.5 0 1 0 0-9 4.5 4.5 0 0 0 0 9zM10.5 10.5l3 3',
  theme: 'M13.5 9.5A5.8 5.8 0 0 1 6.5 2.5a5.8 5.8 0 1 0 7 7z',
  leave: 'M6 2.5H3v11h3M6.5 8H14M11 5l3 3-3 3',
  download: 'M8 2.5v8M4.8 7.5L8 10.7l3.2-3.2M3 13.5h10',
}
export type IconName = keyof typeof PATHS

/** Renders an icon. It is hidden from screen readers, so a text or label beside it must convey its meaning. */
export const Icon = ({ name }: { name: IconName }) => (
  <svg class={`icon icon-${name}`} viewBox="0 0 16 16" aria-hidden="true">
    <path d={PATHS[name]} />
  </svg>
)

export const Logo = () => (
  <svg class="logo" viewBox="0 0 16 16" aria-hidden="true">
    <rect width="7" height="7" rx="2" />
    <rect y="9" width="7" height="7" rx="2" />
    <rect x="9" y="9" width="7" height="7" rx="2" />
    <circle cx="12.5" cy="3.5" r="3.5" />
  </svg>
)
