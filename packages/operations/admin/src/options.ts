import type { AdminKeyring } from './admin-node.ts'
import type { DistributorSettings } from './api/lookup-settings.ts'
import type { MetricsProgram } from './metrics/programs.ts'
import type { AdminSystem } from './system.ts'

/** Options of `createAdmin`. */
export interface AdminOptions {
  /**
   * The token that every route but `/live`, `/ready` and `/metrics` requires. Programs send it as a bearer token, and
   * browsers sign in with it. White space around it is ignored. Required, unless `authorize` is set.
   */
  readonly apiToken?: string | undefined
  /**
   * Admits a request without the token by returning `true`, for example after checking the application's own session.
   * It must not read the body. Default none.
   */
  readonly authorize?: ((request: Request) => boolean | Promise<boolean>) | undefined
  /** Restricts the `Host` header to these names, `localhost` and IP addresses. Default: any name. */
  readonly allowedHosts?: readonly string[] | undefined
  /** Makes `/ready` return 503 until the node has joined a seed. Default false. */
  readonly readyRequiresJoin?: boolean | undefined
  /** Extra readiness check. Return a reason to make `/ready` return 503, or `undefined` when ready. Default none. */
  readonly whyNotReady?: (() => string | undefined) | undefined
  /**
   * Returns the body of `GET /api/v1/config`: the effective configuration as plain data, without secrets. Default: the
   * route returns 404.
   */
  readonly config?: (() => object) | undefined
  /**
   * Carries out `POST /api/v1/keys`. It must call `change` with a copy of the stored keys, save the result, and then
   * apply it to the node, or else return the reason why it cannot. Default: the route returns 409, because a restart
   * would undo the change.
   */
  readonly editKeys?: ((change: (keyring: AdminKeyring) => void) => string | undefined) | undefined
  /** Settings from a Mimir, Loki or Tempo configuration file that make lookups match its distributors. Default none. */
  readonly distributors?: DistributorSettings | undefined
  /**
   * Also exports metrics under this program's metric names, so that its dashboards and alerts include the node. Default
   * none.
   */
  readonly metricsOf?: MetricsProgram | undefined
  /** Maximum size of a request body other than a backup. Default 1 MiB. */
  readonly maxBodyBytes?: number | undefined
  /**
   * Logs internal errors and encryption key changes; `false` disables logging. Default: the node's logger.
   */
  readonly logger?:
    | false
    | {
        error(message: string, fields?: Readonly<Record<string, unknown>>): void
        info?(message: string, fields?: Readonly<Record<string, unknown>>): void
      }
    | undefined
  /** Clock and timers. Default: the system clock and timers. */
  readonly system?: AdminSystem | undefined
}
