/**
 * The length from which a text is converted in a worker thread. A megabyte of YAML would block the event loop for about
 * a second, because the conversion cannot pause.
 */

import { once } from 'node:events'
import { extname } from 'node:path'
import { createKeyedQueue } from '../../../base/keyed-queue.ts'
import { convert, type Direction } from './yaml-json.ts'

const WORKER_FROM_LENGTH = 48 * 1024

/** This queue runs one worker at a time, because a syntax tree takes a hundred times the memory of its text. */
const workers = createKeyedQueue()

/**
 * Converts YAML to JSON or JSON to YAML, in a worker thread if the text is large.
 * @throws Error if the text is invalid. For a YAML syntax error, the message includes the line.
 */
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
