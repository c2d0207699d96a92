/** Waits until a given `performance.now()` time. Starting work on schedule, regardless of earlier work, keeps delays visible. */
export const until = (moment: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, Math.max(0, moment - performance.now())))
