/** Removes the brackets that a URL puts around an IPv6 address, because sockets and certificates use the bare address. */
export const unbracketed = (hostname: string): string => hostname.replace(/^\[|\]$/g, '')
