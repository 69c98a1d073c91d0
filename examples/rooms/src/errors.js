import { ShardingError } from '@hearsay/sharding'

const PUBLIC_CODES = ['INVALID_POST', 'NO_SUCH_POST']

/**
 * Returns what a client may see of an error. An internal one is logged instead, because it can name hosts and files.
 * @param {unknown} error
 */
export function reportError(error) {
  const { code, message, statusCode = 503 } = /** @type {import('fastify').FastifyError} */ (error)
  if (statusCode < 500 || PUBLIC_CODES.includes(code)) return { code, message }
  console.error(`${code ?? 'Error'}: ${message}`)
  return {
    code: error instanceof ShardingError ? code : 'UNAVAILABLE',
    message: 'The room is unavailable. Wait a moment.',
  }
}
