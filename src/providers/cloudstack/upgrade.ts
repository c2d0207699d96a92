/**
 * Runs the user's upgrade command on a VM. The command is detached from the SSH session and keeps its state on the VM,
 * so it survives a lost connection or an operator restart, and never runs twice at once.
 */
import { ProviderError } from '../provider.ts'
import { oneLine } from '../response-parser.ts'
import type { CloudStackClient } from './client.ts'
import type { Vm } from './responses.ts'
import { remoteShell } from './ssh.ts'

/**
 * The script that starts the command in the background, or reports its status. The background job inherits the file
 * lock. A failure is reported only once, so that a resumed upgrade runs the command again. The command's output stays
 * on the VM, because kubeadm prints tokens.
 */
const SCRIPT = `run=$HOME/.kobe-upgrade/$1; shift
mkdir -p "$HOME/.kobe-upgrade" && exec 9>"$HOME/.kobe-upgrade/lock" || exit
flock -n 9 || { [ $? = 1 ] && echo kobe:running; exit; }
if [ ! -s "$run.exit" ]; then
  (trap '' HUP; sudo -n "$@" 9>&-; echo $? >"$run.exit") </dev/null >"$run.log" 2>&1 &
  echo kobe:running
elif [ "$(cat "$run.exit")" = 0 ]; then echo kobe:done
else echo "kobe:failed exit code $(cat "$run.exit"); see $run.log"; rm "$run.exit"
fi`

/**
 * Starts or polls one step of the upgrade on a VM, and returns whether the step is done.
 * @throws ProviderError with the code Refused if the command failed
 */
export async function runUpgradeStep(
  cloud: CloudStackClient,
  vm: Vm,
  step: 'cluster' | 'node',
  version: string,
): Promise<boolean> {
  const command = cloud.settings.ssh?.upgradeCommand
  if (command === undefined) throw new ProviderError('Refused', 'set provider.cloudstack.ssh.upgradeCommand to upgrade')
  if (!/^v?\d[\w.+-]*$/.test(version)) throw new ProviderError('Refused', `${oneLine(version)} is not a version`)
  const shell = await remoteShell(cloud, [vm])
  const output = await shell(vm, SCRIPT, [`${step}-${version}`, ...command, step, version])
  // Search for the line with the `kobe:` prefix, because the VM's login scripts may print other lines.
  const [, status, detail = 'no status was reported'] = /^kobe:(\w+)(.*)/m.exec(output) ?? []
  if (status === 'running' || status === 'done') return status === 'done'
  throw new ProviderError('Refused', `the upgrade command failed on ${vm.name}: ${oneLine(detail)}`)
}
