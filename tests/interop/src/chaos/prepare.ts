/** Global setup: checks the required system tools and builds the Go peers. */
import { goBinary } from '../go-build.ts'
import { requireTools } from './tools.ts'

export function setup(): void {
  requireTools()
  goBinary('memberlist-peer')
  goBinary('dskit-peer')
}
