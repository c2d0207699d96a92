/** Reports whether two lists have the very same objects in the same order, or are both absent. */
export const isSameList = (a: readonly object[] | undefined, b: readonly object[] | undefined): boolean =>
  a === b || (a?.length === b?.length && a?.every((one, at) => one === b?.[at]) === true)
