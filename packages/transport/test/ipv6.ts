import { networkInterfaces } from 'node:os'

/** Whether this host has an IPv6 loopback address. Tests that need one are skipped otherwise. */
export const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'))
