/** A worker thread that converts one text. */
import { parentPort, workerData } from 'node:worker_threads'
import { convert } from './yaml-json.ts'

parentPort?.postMessage(await convert(workerData.direction, workerData.text))
