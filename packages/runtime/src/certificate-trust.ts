/** The trust rule of every TLS client and server in hearsay: each configured CA certificate is a trust anchor. */

/**
 * Returns the TLS options that trust every certificate in `ca`, as Go does. By default, OpenSSL trusts an intermediate
 * only together with its root.
 */
export const trustOptions = (ca: unknown): { readonly allowPartialTrustChain?: true } =>
  ca ? { allowPartialTrustChain: true } : {}

/**
 * Explains the error of a runtime that ignores {@link trustOptions}, as Node.js 22.2 to 22.8 do. OpenSSL reports this
 * code only for a chain that has reached a trusted certificate. Returns `undefined` for other codes.
 */
export const intermediateCaProblem = (code: unknown): string | undefined =>
  code === 'UNABLE_TO_GET_ISSUER_CERT'
    ? 'the trusted CA is an intermediate, and its root certificate is missing; add the root, or configure the ' +
      'intermediate as the CA on Node.js 22.9 or later'
    : undefined
