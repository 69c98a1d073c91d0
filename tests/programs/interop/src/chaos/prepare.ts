/** Global setup: checks the required system tools and builds the Go peers. */
import { goBinary } from '@hearsay/test-kit/go/go-build.ts'
import { requireTools } from '@hearsay/test-kit/namespaces/tools.ts'

export function setup(): void {
  requireTools()
  goBinary('memberlist-peer')
  goBinary('dskit-peer')
}
