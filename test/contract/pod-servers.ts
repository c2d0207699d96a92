/** Parts of a `ServerHarness` for members that are pods of a test cluster. */
import { readdirSync, readFileSync } from 'node:fs'
import { createKubeClient } from '../../src/kube/client/kube-client.ts'
import { isKubeError } from '../../src/kube/errors.ts'

export async function guestRequest(kubeconfig: string, method: string, path: string, body?: unknown) {
  const guest = createKubeClient({ kubeconfig })
  try {
    return { body: await guest.raw(method, path, body), status: method === 'POST' ? 201 : 200 }
  } catch (error) {
    if (!isKubeError(error) || error.details.status === undefined) throw error
    return { status: error.details.status, body: error.message }
  } finally {
    guest.close()
  }
}

/** Nodes of the test cluster share this machine's kernel, so a pod's processes can be found by its cgroup. */
export function processesOf(podUid: string, program: string): number[] {
  if (podUid === '') throw new Error('the member has no server pod')
  const read = (pid: number, file: string) => readFileSync(`/proc/${pid}/${file}`, 'utf8')
  const isOfPod = (pid: number): boolean => {
    try {
      return read(pid, 'comm').startsWith(program) && read(pid, 'cgroup').includes(`/pod${podUid}/`)
    } catch {
      return false // It has ended since it was listed.
    }
  }
  return readdirSync('/proc').map(Number).filter(Number.isInteger).filter(isOfPod)
}
