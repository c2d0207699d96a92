/** Label selectors embedded in objects. */
export { isMet, labelsMatch, selectorMatches } from '../../api/label-selector.ts'
