/** Formats a duration roughly, for a person to read: `12s`, `52m` or `1h 5m`. */
export function shortDuration(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000))
  if (seconds < 60) return `${seconds}s`
  const minutes = Math.floor(seconds / 60)
  if (minutes < 60) return `${minutes}m`
  return minutes % 60 === 0 ? `${minutes / 60}h` : `${Math.floor(minutes / 60)}h ${minutes % 60}m`
}

/** Formats a duration for a person to read, with seconds if it is less than an hour: `13s`, `2m 13s` or `1h 5m`. */
export function elapsed(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000))
  const showsSeconds = seconds > 60 && seconds < 3_600 && seconds % 60 > 0
  return showsSeconds ? `${shortDuration(ms)} ${seconds % 60}s` : shortDuration(ms)
}
