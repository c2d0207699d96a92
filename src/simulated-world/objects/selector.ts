/** Label selectors embedded in objects. */
export { labelsMatch, selectorMatches } from '../../api/label-selector.ts'
