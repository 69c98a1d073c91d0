/** For `@hearsay/daemon`. It may change in any release. */
export { type HttpServer, serveHttp } from './http-server.ts'
