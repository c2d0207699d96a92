/** Renders the part of a k3s node's start script that reacts to the log of the container's previous run. */
import type { K3sRole } from './input.ts'
import { ADMIN_KUBECONFIG, KUBELET_DIR } from './volumes.ts'

/** The folder of k3s's log file. It is on a volume that survives a restart of the container, but not the deletion of the pod. */
const LOG_DIR = `${KUBELET_DIR}/k3s-log`

const READ_CAUSE = `cause=$(grep -E 'level=fatal|Shutdown request received: ' ${LOG_DIR}/k3s.log 2>/dev/null | tail -n 1)
rm -rf ${LOG_DIR}`

/**
 * Shell lines that copy the cause of the previous run's shutdown into this run's termination message. When a component
 * fails, k3s logs the cause and exits with 0, and Kubernetes copies no log after that exit code. In a crash loop, the
 * previous cause is also the current one. The message is cleared if this run lasts five minutes.
 */
const REPORT_CAUSE = `case $cause in *'Shutdown request received: '*)
  printf '%s\\n' "$cause" >/dev/termination-log
  (sleep 300; : >/dev/termination-log) &
esac`

/**
 * Shell lines that recover a server whose Node still has the address of a replaced pod. k3s exits if its network policy
 * controller reads that old address, and so never gets to correct it. The script therefore runs k3s without that
 * controller until the Node has the new address. Meanwhile k3s listens only on loopback, because an agent that joined
 * would disable the controller too.
 */
const UPDATE_NODE_ADDRESS = `case $cause in *'failed to find interface with specified node ip'*)
  k3s server "$@" --disable-network-policy --bind-address=127.0.0.1 &
  for _ in $(seq 100); do
    kill -0 $! || break
    node=$(kubectl --kubeconfig=${ADMIN_KUBECONFIG} --request-timeout=5s get node "$HOSTNAME" -o 'jsonpath={.status.addresses}' 2>&1) || node=
    case $node in *\\""\${POD_IPS%,*}"\\"* | *\\""\${POD_IPS#*,}"\\"*) : >/dev/termination-log; break; esac
    sleep 2
  done
  kill $! || true
  wait $! || true
esac`

/** Returns the recovery lines of the start script. They must come last, because they may run k3s and so need its final arguments. */
export const recoveryScript = (role: K3sRole): string[] => [
  READ_CAUSE,
  REPORT_CAUSE,
  ...(role === 'server' ? [UPDATE_NODE_ADDRESS] : []),
  `set -- --log=${LOG_DIR}/k3s.log --alsologtostderr "$@"`,
]
