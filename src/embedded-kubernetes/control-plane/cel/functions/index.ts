/** The functions and operators that expressions may call. Macros, `&&`, `||`, `? :` and indexing are compiled separately. */
import { ADDRESSES, NETWORKS } from './addresses.ts'
import { AUTHORIZATION } from './authorizer.ts'
import { CONVERSIONS } from './conversions.ts'
import { LISTS } from './lists.ts'
import { OPERATORS } from './operators.ts'
import { OPTIONALS } from './optionals.ts'
import { collectFunctions } from './overload.ts'
import { QUANTITIES } from './quantities.ts'
import { SEMVERS } from './semvers.ts'
import { STRINGS } from './strings.ts'
import { TEXT_FORMATS } from './text-formats.ts'
import { URLS } from './urls.ts'

export const FUNCTIONS = collectFunctions([
  ...OPERATORS,
  ...CONVERSIONS,
  ...STRINGS,
  ...LISTS,
  QUANTITIES,
  ADDRESSES,
  NETWORKS,
  URLS,
  TEXT_FORMATS,
  SEMVERS,
  OPTIONALS,
  AUTHORIZATION,
  { 'jsonpatch.escapeKey(string): string': (key: string) => key.replaceAll('~', '~0').replaceAll('/', '~1') },
])
