import { codeOf } from '../base/error-code.ts'

/** Reports whether no process has this PID. Only ESRCH shows that: signalling another user's process also fails, with EPERM. */
export function isProcessGone(pid: number): boolean {
  try {
    return !process.kill(pid, 0)
  } catch (error) {
    return codeOf(error) === 'ESRCH'
  }
}
