/** The trust rule of every TLS client and server in hearsay: each configured CA certificate is a trust anchor. */

/**
 * Returns the TLS options that trust every certificate in `ca`, as Go does. By default, OpenSSL trusts an intermediate
 * only together with its root.
 */
export const trustOptions = (ca: unknown): { readonly allowPartialTrustChain?: true } =>
  ca ? { allowPartialTrustChain: true } : {}
