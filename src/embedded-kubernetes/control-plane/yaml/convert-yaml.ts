/** A megabyte of YAML takes about a second that cannot be split, so large texts are converted in a worker thread. */

import { once } from 'node:events'
import { extname } from 'node:path'
import { createKeyedQueue } from '../../../base/keyed-queue.ts'
import { convert, type Direction } from './yaml-json.ts'

const WORKER_FROM_LENGTH = 48 * 1024

/** One worker runs at a time: a syntax tree takes a hundred times the memory of its text. */
const workers = createKeyedQueue()

/** @throws Error that says what is wrong, and where */
export function convertYaml(direction: Direction, text: string): Promise<string> {
  if (text.length < WORKER_FROM_LENGTH) return convert(direction, text)
  return workers.run('yaml', () => convertInWorker(direction, text))
}

async function convertInWorker(direction: Direction, text: string): Promise<string> {
  const { Worker } = await import('node:worker_threads')
  const file = new URL(`./yaml-worker${extname(import.meta.url)}`, import.meta.url)
  const [converted] = await once(new Worker(file, { workerData: { direction, text }, execArgv: [] }), 'message')
  return converted
}
