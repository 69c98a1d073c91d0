/** Helpers that open a node's live page in a browser. */
import { existsSync, mkdirSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core'
import { createAdmin } from '../src/admin.ts'
import type { AdminNode } from '../src/admin-node.ts'
import { requestListener } from '../src/node.ts'

/** The git-ignored directory for screenshots. */
const pictures = join(import.meta.dirname, 'pictures')

const paths = ['/usr/bin/chromium', '/usr/bin/chromium-browser', '/usr/bin/google-chrome']

/** Launches the configured browser, or else the system's. */
export const openBrowser = (): Promise<Browser> => {
  const executablePath = process.env.HEARSAY_CHROMIUM ?? paths.find((path) => existsSync(path))
  if (executablePath === undefined) throw new Error('no Chromium: say where it is with HEARSAY_CHROMIUM')
  // Without a GPU, rendering is faster when it is not delegated to another process.
  return chromium.launch({ executablePath, args: ['--no-sandbox', '--disable-gpu', '--disable-dev-shm-usage'] })
}

/** The display settings for screenshots. */
export const views = {
  light: { colorScheme: 'light', viewport: { width: 1280, height: 900 } },
  dark: { colorScheme: 'dark', viewport: { width: 1280, height: 900 } },
  phone: { colorScheme: 'light', viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true },
} as const satisfies Record<string, BrowserContextOptions>

/** An open live page and the errors that it has raised. */
export interface Looking {
  readonly page: Page
  /** Errors of the page, and requests that left the machine. */
  readonly faults: readonly string[]
  /** Saves a full-page screenshot. */
  picture(name: string, view?: keyof typeof views): Promise<void>
  close(): Promise<void>
}

/** Serves the node's page, and opens it. */
export async function look(browser: Browser, node: AdminNode): Promise<Looking> {
  const admin = createAdmin(node, { config: () => ({}) })
  const server = createServer(requestListener(admin)).listen(0, '127.0.0.1')
  await new Promise((resolve) => server.once('listening', resolve))
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const context = await browser.newContext(views.light)
  const page = await context.newPage()
  const faults: string[] = []
  page.on('pageerror', (error) => faults.push(error.message))
  page.on('console', (message) => message.type() === 'error' && faults.push(message.text()))
  page.on('request', (request) => request.url().startsWith(origin) || faults.push(`asked ${request.url()}`))
  await page.goto(origin)
  return {
    page,
    faults,
    async picture(name, view = 'light') {
      const { colorScheme, viewport } = views[view]
      await page.emulateMedia({ colorScheme })
      await page.setViewportSize(viewport)
      mkdirSync(pictures, { recursive: true })
      await page.screenshot({ path: join(pictures, `${name}-${view}.png`), fullPage: true, animations: 'disabled' })
    },
    async close() {
      await context.close()
      admin.close()
      server.closeAllConnections()
      server.close()
    },
  }
}
