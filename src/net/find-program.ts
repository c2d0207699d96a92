import { accessSync, constants, statSync } from 'node:fs'
import { basename, delimiter, resolve } from 'node:path'
import { processEnv } from '../config.ts'

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}

/** Returns the executable file that `program` is the path of, or that has its name on the PATH. Windows has other lookup rules. */
export function findProgram(program: string, cwd: string): string | undefined {
  const folders = program === basename(program) ? (processEnv()['PATH'] ?? '').split(delimiter) : ['']
  return folders.map((folder) => resolve(cwd, folder, program)).find(isExecutable)
}
