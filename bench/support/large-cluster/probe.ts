/** Preloaded into the operator. Each connection to the socket gets its usage, and the longest stall since the last one. */
import { createServer } from 'node:net'

export interface Usage {
  readonly cpuSeconds: number
  /** In processor time of the main thread, so that other load on the machine does not count. */
  readonly stallSeconds: number
  readonly peakMiB: number
}

const seconds = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1e6
let [last, stallSeconds, peakMiB] = [0, 0, 0]

if (process.argv[2] === 'up') {
  setInterval(() => {
    const now = seconds(process.threadCpuUsage())
    stallSeconds = Math.max(stallSeconds, now - last)
    last = now
    // The kernel's own peak includes the memory of the parent process.
    peakMiB = Math.max(peakMiB, process.memoryUsage.rss() / 2 ** 20)
  }, 20).unref()
  createServer((socket) => {
    const usage: Usage = {
      cpuSeconds: seconds(process.cpuUsage()),
      stallSeconds,
      peakMiB,
    }
    stallSeconds = 0
    socket.end(JSON.stringify(usage))
  })
    .listen('probe.sock')
    .unref()
}
