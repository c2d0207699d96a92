/** An oracle for maintenance windows that reads the local clock and shares no arithmetic with the product. */

import type { RotationPolicy } from '../../../src/api/v1alpha1/rotation-policy.ts'
import { WEEKDAYS } from '../../../src/api/v1alpha1/weekly-window.ts'

export function isOpenOnWallClock(
  { windows = [], exceptions = [] }: Pick<RotationPolicy, 'windows' | 'exceptions'>,
  at: number,
): boolean {
  if (exceptions.some(({ start, end }) => Date.parse(start) <= at && at < Date.parse(end))) return false
  return windows.some(({ days = [...WEEKDAYS], start, end, timeZone = 'UTC' }) => {
    const time = new Date(at).toLocaleTimeString('en-GB', { timeZone }).slice(0, 5)
    const weekday = new Date(at).toLocaleDateString('en-US', { timeZone, weekday: 'short' })
    const opensToday = days.some((day) => day === weekday)
    const openedYesterday = days.some((day) => WEEKDAYS[(WEEKDAYS.indexOf(day) + 1) % 7] === weekday)
    if (start < end) return opensToday && start <= time && time < end
    return (opensToday && start <= time) || (openedYesterday && time < end)
  })
}
