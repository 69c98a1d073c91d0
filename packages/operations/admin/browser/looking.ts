/** Helpers that open a node's live page in a browser. */
import { mkdirSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { isFull } from '@hearsay/vitest-config/runs'
import type { Browser, BrowserContextOptions, Page } from 'playwright-core'
import { createAdmin } from '../src/admin.ts'
import type { AdminNode } from '../src/admin-node.ts'
import { requestListener } from '../src/node.ts'
import type { AdminSystem } from '../src/system.ts'

/** The git-ignored directory for screenshots. */
const pictures = join(import.meta.dirname, 'pictures')

export { openBrowser } from '@hearsay/test-kit/processes/chromium.mjs'

/** The display settings for screenshots. */
export const views = {
  light: { colorScheme: 'light', viewport: { width: 1280, height: 900 } },
  dark: { colorScheme: 'dark', viewport: { width: 1280, height: 900 } },
  phone: { colorScheme: 'light', viewport: { width: 375, height: 812 }, isMobile: true, hasTouch: true },
} as const satisfies Record<string, BrowserContextOptions>

/** An open live page and the errors that it has raised. */
export interface Looking {
  readonly page: Page
  /** Errors of the page, and requests that left the machine. */
  readonly faults: readonly string[]
  /** Saves a full-page screenshot, in a full run only. */
  picture(name: string, view?: keyof typeof views): Promise<void>
  /** Stops serving, as a killed member does. */
  kill(): void
  close(): Promise<void>
}

/** Serves the node's page, and opens it. */
export async function look(
  browser: Browser,
  node: AdminNode,
  system?: AdminSystem,
  view: keyof typeof views = 'light',
): Promise<Looking> {
  const admin = createAdmin(node, { apiToken: 's3cret', config: () => ({}), system })
  const server = createServer(requestListener(admin)).listen(0, '127.0.0.1')
  await new Promise((resolve) => server.once('listening', resolve))
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const context = await browser.newContext(views[view])
  const page = await context.newPage()
  const faults: string[] = []
  page.on('pageerror', (error) => faults.push(error.message))
  page.on('console', (message) => message.type() === 'error' && faults.push(message.text()))
  page.on('request', (request) => request.url().startsWith(origin) || faults.push(`asked ${request.url()}`))
  await page.goto(admin.signInLink(origin))
  const kill = () => server.close().closeAllConnections()
  return {
    page,
    faults,
    async picture(name, view = 'light') {
      if (!isFull) return
      const { colorScheme, viewport } = views[view]
      await page.emulateMedia({ colorScheme })
      await page.setViewportSize(viewport)
      mkdirSync(pictures, { recursive: true })
      await page.screenshot({ path: join(pictures, `${name}-${view}.png`), fullPage: true, animations: 'disabled' })
    },
    kill,
    async close() {
      await context.close()
      admin.close()
      kill()
    },
  }
}
