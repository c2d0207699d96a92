import { TOOLS, type ToolName } from '../../scripts/assets/tools.ts'

/**
 * Reports whether the tools are on this machine: `describe.runIf(needs('kubectl', 'cluster'))`.
 * Call it in the test file itself, with literal names. The test commands read these calls to fetch the tools, and to explain a skip.
 */
export const needs = (...tools: ToolName[]): boolean => tools.every((tool) => TOOLS[tool].whyMissing() === undefined)
