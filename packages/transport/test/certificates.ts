/** Creates CA certificates and member certificates for tests. */
import { generate } from 'selfsigned'

/** A certificate and its private key, both in PEM format. */
export interface Certificate {
  readonly cert: string
  readonly key: string
}

/** The requested contents of a certificate. */
export interface CertificateWish {
  readonly name: string
  /** Subject alternative names of type IP address. Default 127.0.0.1 and ::1. */
  readonly ips?: readonly string[]
  /** Subject alternative names of type DNS. Default none. */
  readonly names?: readonly string[]
  readonly notBefore?: Date
  readonly notAfter?: Date
}

/** A certificate authority that can sign member certificates. */
export interface Authority extends Certificate {
  issue(wish: CertificateWish): Promise<Certificate>
}

const hourMs = 3_600_000

/** Creates a certificate authority with a new key: a root, or an intermediate that `parent` signs. */
export async function authority(name: string, parent?: Certificate): Promise<Authority> {
  const made = await make(name, {
    ...(parent && { ca: { cert: parent.cert, key: parent.key } }),
    extensions: [
      { name: 'basicConstraints', cA: true, critical: true },
      { name: 'keyUsage', keyCertSign: true, cRLSign: true, digitalSignature: true, critical: true },
    ],
  })
  return {
    ...made,
    issue: ({ name: subject, ips = ['127.0.0.1', '::1'], names = [], notBefore, notAfter }) =>
      make(subject, {
        ca: made,
        extensions: [
          { name: 'basicConstraints', cA: false, critical: true },
          { name: 'keyUsage', digitalSignature: true, critical: true },
          { name: 'extKeyUsage', serverAuth: true, clientAuth: true },
          ...alternativeNames(ips, names),
        ],
        ...(notBefore === undefined ? {} : { notBeforeDate: notBefore }),
        ...(notAfter === undefined ? {} : { notAfterDate: notAfter }),
      }),
  }
}

function alternativeNames(ips: readonly string[], names: readonly string[]): Extensions {
  if (ips.length + names.length === 0) return []
  const altNames = [
    ...ips.map((ip) => ({ type: 7 as const, ip })),
    ...names.map((value) => ({ type: 2 as const, value })),
  ]
  return [{ name: 'subjectAltName', altNames }]
}

type Options = NonNullable<Parameters<typeof generate>[1]>
type Extensions = NonNullable<Options['extensions']>

async function make(name: string, options: Options): Promise<Certificate> {
  const made = await generate([{ name: 'commonName', value: name }], {
    keyType: 'ec',
    algorithm: 'sha256',
    // Backdate by an hour, so that a clock adjustment during the test does not invalidate the certificate.
    notBeforeDate: new Date(Date.now() - hourMs),
    notAfterDate: new Date(Date.now() + 24 * hourMs),
    ...options,
  })
  return { cert: made.cert, key: made.private }
}

/**
 * Creates an intermediate CA, and server certificates with their chains: `own` is signed by it, and `sibling` by
 * another intermediate of the same root.
 */
export async function intermediates(): Promise<{ trusted: Authority; own: Certificate; sibling: Certificate }> {
  const root = await authority('Root')
  const [trusted, other] = [await authority('Intermediate', root), await authority('Sibling', root)]
  const chain = async (issuer: Authority): Promise<Certificate> => {
    const { cert, key } = await issuer.issue({ name: 'member' })
    return { cert: [cert, issuer.cert, root.cert].join('\n'), key }
  }
  return { trusted, own: await chain(trusted), sibling: await chain(other) }
}
