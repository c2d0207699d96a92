/** The folder of programs that envtest runs in place of its binaries. */
import { existsSync, lstatSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { delimiter, extname, join, resolve } from 'node:path'
import { shellQuoted } from '../../base/shell-quoted.ts'
import type { Variables } from '../../config.ts'
import { LOG_FILE, type ReportKind, type Setup } from './setup.ts'

const PROGRAMS = ['kube-apiserver', 'etcd']
const HEADER = '#!/bin/sh\n# Written by kobe envtest.\n'

const isThere = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) !== undefined

/** Returns a program that `writeStandIns` would overwrite although it is no stand-in. */
export function foreignProgram(folder: string): string | undefined {
  const isOurs = (path: string) => lstatSync(path).isFile() && readFileSync(path, 'latin1').startsWith(HEADER)
  return PROGRAMS.map((name) => join(folder, name)).find((path) => isThere(path) && !isOurs(path))
}

/** Returns the variables that lead envtest to the stand-ins. */
export function writeStandIns(folder: string, setup: Setup, env: Variables): Record<string, string> {
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, LOG_FILE), '')
  const main = join(import.meta.dirname, `main${extname(import.meta.url)}`)
  for (const name of PROGRAMS) {
    const command = [process.execPath, main, name, folder, JSON.stringify(setup)].map(shellQuoted).join(' ')
    // envtest asks for the help before each start. The shell answers much sooner than Node.js would.
    const help = `if [ "$1" = --help ]; then echo "Kobe stands in for ${name}."; exit 0; fi`
    writeFileSync(join(folder, name), `${HEADER}${help}\nexec ${command} "$PPID" "$@"\n`, { mode: 0o755 })
  }
  linkKubectl(folder, env)
  return {
    KUBEBUILDER_ASSETS: folder,
    // These two outrank the folder, which kubebuilder's Makefile sets itself.
    TEST_ASSET_KUBE_APISERVER: join(folder, 'kube-apiserver'),
    TEST_ASSET_ETCD: join(folder, 'etcd'),
    // A value that is left over in the shell would send the suite to the user's current cluster.
    USE_EXISTING_CLUSTER: 'false',
  }
}

/** envtest looks for kubectl beside its servers. */
function linkKubectl(folder: string, env: Variables): void {
  const places = [env['KUBEBUILDER_ASSETS'], ...(env['PATH'] ?? '').split(delimiter)]
  const kubectl = places.flatMap((place) => (place ? resolve(place, 'kubectl') : [])).find(existsSync)
  const link = join(folder, 'kubectl')
  if (kubectl !== undefined && !isThere(link)) symlinkSync(kubectl, link)
}

/** Returns each message once, because envtest tries a failed start five times. */
export function readReports(folder: string, kind: ReportKind): string[] {
  const lines = new Set(readFileSync(join(folder, LOG_FILE), 'utf8').split('\n'))
  return [...lines].filter((line) => line.startsWith(`${kind}: `)).map((line) => line.slice(kind.length + 2))
}
