export { someOf } from '../base/some-of.ts'
