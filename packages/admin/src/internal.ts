/** For the daemon and the demo. It may change in any release. */
export { type HttpServer, serveHttp } from './http-server.ts'
