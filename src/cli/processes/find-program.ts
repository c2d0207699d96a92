import { accessSync, constants, statSync } from 'node:fs'
import { basename, delimiter, resolve } from 'node:path'
import { processEnv } from '../../config.ts'

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}

/** Returns true if `program` is the path of an executable file, or the name of one on the PATH. Windows has other lookup rules. */
export function canFindProgram(program: string, cwd: string): boolean {
  const folders = program === basename(program) ? (processEnv()['PATH'] ?? '').split(delimiter) : ['']
  return folders.some((folder) => isExecutable(resolve(cwd, folder, program)))
}
