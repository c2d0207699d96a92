/**
 * Reads a pod's script, which is how the simulated pod behaves, from its annotations. The simulation's timings are the
 * defaults. All times are in milliseconds.
 */

import type { Pod } from '../../../api/builtin/pod.ts'
import { durationMs } from '../../../base/go-duration.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { annotationOf, isSet, POD_ANNOTATIONS } from '../annotations.ts'
import { probeObstacles } from '../checks/container-checks.ts'
import { containersOf } from '../checks/obstacle.ts'
import type { Timings } from '../timings.ts'

export interface PodScript {
  readonly startDelayMs: number
  readonly readyDelayMs: number
  readonly stopDelayMs: number
  readonly noImage: boolean
  readonly neverReady: boolean
  readonly ignoreTermination: boolean
  /** When and with which code the containers exit. If absent, they run forever. */
  readonly end?: { readonly afterMs: number; readonly exitCode: number }
}

export function scriptOf(pod: Pod, timings: Timings, strict = false): PodScript {
  const isUnprobed = strict && containersOf(pod).some((container) => probeObstacles(pod, container).length > 0)
  const duration = (name: string) => durationMs(annotationOf(pod, name))
  const end = endOf(pod, timings)
  return omitUndefined({
    startDelayMs: duration(POD_ANNOTATIONS.startDelay) ?? timings.startDelayMs,
    readyDelayMs: duration(POD_ANNOTATIONS.readyDelay) ?? timings.readyDelayMs,
    stopDelayMs: duration(POD_ANNOTATIONS.stopDelay) ?? timings.stopDelayMs,
    noImage: isSet(pod, POD_ANNOTATIONS.noImage),
    neverReady: isUnprobed || isSet(pod, POD_ANNOTATIONS.neverReady),
    ignoreTermination: isSet(pod, POD_ANNOTATIONS.ignoreTermination),
    end,
  })
}

const onlyPauses = ({ spec }: Pod): boolean =>
  spec.containers.every(({ image = '', command }) => command === undefined && /(^|\/)pause(:|@|$)/.test(image))

/**
 * Returns when and with which code the containers exit. If both `crash-after` and `run-for` are set, the earlier
 * applies. A pod whose `restartPolicy` is not Always exits even without an annotation, unless it runs the pause image.
 */
function endOf(pod: Pod, timings: Timings): PodScript['end'] {
  const code = Number(annotationOf(pod, POD_ANNOTATIONS.exitCode) ?? Number.NaN)
  const exitCode = (otherwise: number) => (Number.isInteger(code) && code >= 0 && code <= 255 ? code : otherwise)
  const crashAfter = durationMs(annotationOf(pod, POD_ANNOTATIONS.crashAfter))
  const runFor =
    durationMs(annotationOf(pod, POD_ANNOTATIONS.runFor)) ??
    (isLasting(pod) || onlyPauses(pod) ? undefined : timings.runForMs)
  if (crashAfter !== undefined && crashAfter <= (runFor ?? crashAfter)) {
    return { afterMs: crashAfter, exitCode: exitCode(1) }
  }
  return runFor === undefined ? undefined : { afterMs: runFor, exitCode: exitCode(0) }
}

function isLasting({ spec }: Pod): boolean {
  return (spec.restartPolicy ?? 'Always') === 'Always'
}
