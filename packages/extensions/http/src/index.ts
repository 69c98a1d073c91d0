export { type DrainOptions, drain } from './drain.ts'
export { type RouteOptions, routeToOwner } from './route-to-owner.ts'
