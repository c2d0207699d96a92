/** Returns a count with its noun: "1 node", "2 nodes". Pass `many` for irregular forms, or to include a verb. */
export function plural(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`
}
