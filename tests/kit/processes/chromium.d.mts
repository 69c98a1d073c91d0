import type { Browser } from '../../../packages/admin/node_modules/playwright-core/index.js'

export function chromiumPath(): string
export function openBrowser(): Promise<Browser>
