/** Writes the stand-ins: shell scripts that envtest runs in place of its kube-apiserver and etcd binaries. */
import { existsSync, lstatSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { delimiter, extname, join, resolve } from 'node:path'
import { shellQuoted } from '../../base/shell-quoted.ts'
import type { Variables } from '../../config.ts'
import { LOG_FILE, type ReportKind, type Setup } from './setup.ts'

const PROGRAMS = ['kube-apiserver', 'etcd']
const HEADER = '#!/bin/sh\n# Written by kobe envtest.\n'

const isThere = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) !== undefined

/** Looks in `folder` for a kube-apiserver or etcd that Kobe did not write, and returns its path. `writeStandIns` would overwrite it. */
export function foreignProgram(folder: string): string | undefined {
  const isOurs = (path: string) => lstatSync(path).isFile() && readFileSync(path, 'latin1').startsWith(HEADER)
  return PROGRAMS.map((name) => join(folder, name)).find((path) => isThere(path) && !isOurs(path))
}

/** Writes the scripts into `folder`, and returns the environment variables that make envtest use them. */
export function writeStandIns(folder: string, setup: Setup, env: Variables): Record<string, string> {
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, LOG_FILE), '')
  const main = join(import.meta.dirname, `main${extname(import.meta.url)}`)
  for (const name of PROGRAMS) {
    const command = [process.execPath, main, name, folder, JSON.stringify(setup)].map(shellQuoted).join(' ')
    // envtest runs `--help` before each start. The script answers that itself, which is much faster than starting Node.js.
    const help = `if [ "$1" = --help ]; then echo "Kobe stands in for ${name}."; exit 0; fi`
    writeFileSync(join(folder, name), `${HEADER}${help}\nexec ${command} "$PPID" "$@"\n`, { mode: 0o755 })
  }
  linkKubectl(folder, env)
  return {
    KUBEBUILDER_ASSETS: folder,
    // kubebuilder's Makefile overwrites KUBEBUILDER_ASSETS, but these two variables take precedence over it.
    TEST_ASSET_KUBE_APISERVER: join(folder, 'kube-apiserver'),
    TEST_ASSET_ETCD: join(folder, 'etcd'),
    // A value of `true` that is left over in the user's shell would run the suite against the user's current cluster.
    USE_EXISTING_CLUSTER: 'false',
  }
}

/** Links the user's kubectl into the folder, because envtest looks for it beside the server binaries. */
function linkKubectl(folder: string, env: Variables): void {
  const places = [env['KUBEBUILDER_ASSETS'], ...(env['PATH'] ?? '').split(delimiter)]
  const kubectl = places.flatMap((place) => (place ? resolve(place, 'kubectl') : [])).find(existsSync)
  const link = join(folder, 'kubectl')
  if (kubectl !== undefined && !isThere(link)) symlinkSync(kubectl, link)
}

/** Returns the distinct messages of one kind from the log file. Duplicates occur because envtest tries a failed start five times. */
export function readReports(folder: string, kind: ReportKind): string[] {
  const lines = new Set(readFileSync(join(folder, LOG_FILE), 'utf8').split('\n'))
  return [...lines].filter((line) => line.startsWith(`${kind}: `)).map((line) => line.slice(kind.length + 2))
}
