/** Checks that a date exists. `Date.parse` does not: it reads 30 February as a day in March. */

const DAYS = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]

export function isCalendarDay(year: number, month: number, day: number): boolean {
  if (month < 1 || month > 12 || day < 1) return false
  const leap = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0)
  return day <= (month === 2 && leap ? 29 : (DAYS[month - 1] ?? 0))
}

/** Works like `Date.parse`, but returns NaN unless the text begins with a day that exists, written as `2030-01-31`. */
export function parseDate(text: string): number {
  const [, year, month = '0', day] = /^(\d{4})-(\d\d)-(\d\d)/.exec(text) ?? []
  return isCalendarDay(Number(year), Number(month), Number(day)) ? Date.parse(text) : Number.NaN
}
