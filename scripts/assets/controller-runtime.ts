/** Builds the test programs of those packages of controller-runtime that start envtest. */
import { execFileSync } from 'node:child_process'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { goModule } from './go-module.ts'

const MODULE = 'sigs.k8s.io/controller-runtime'

export const ENVTEST_PACKAGES = [
  'builder',
  'cache',
  'client',
  'client/apiutil',
  'cluster',
  'controller',
  'controller/controllerutil',
  'envtest',
  'handler',
  'internal/controller',
  'internal/recorder',
  'internal/testing/controlplane',
  'manager',
  'manager/internal/integration',
  'metrics/filters',
  'reconcile',
  'source',
  'webhook',
]

const module = goModule('controller-runtime', "controller-runtime's tests", 10)

export const envtestSuitesDir = module.dir

/** A test program reads its data relative to the folder of its package, so it lies in a copy of that folder. */
export const suiteProgram = (dir: string, name: string): string => join(dir, 'pkg', name, 'suite.test')

export const ensureEnvtestSuites = () =>
  module.ensure((folder) => {
    cpSync(module.sourceOf(MODULE), folder, { recursive: true })
    // Go's module cache is read-only, and does not keep the mode of the scripts that some specs run.
    execFileSync('chmod', ['-R', 'u+wx', folder])
    module.build('./start', join(folder, 'start'))
    for (const name of ENVTEST_PACKAGES) module.buildTest(`${MODULE}/pkg/${name}`, suiteProgram(folder, name))
  })
