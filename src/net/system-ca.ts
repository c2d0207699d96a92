import { getCACertificates } from 'node:tls'
import { once } from '../base/once.ts'

/**
 * Returns the trusted CAs in PEM: those of Node.js, plus those of the operating system, which Node.js ignores by
 * default but kubectl trusts.
 */
export const systemCertificates = once((): string[] => [
  ...new Set([...getCACertificates(), ...getCACertificates('system')]),
])
