// Finds and launches Chromium for the browser tests. Installs Debian's if none is found and apt-get may be used;
// HEARSAY_CHROMIUM selects another executable.

import { createRequire } from 'node:module'
import { findProgram, requirePrograms } from './debian-packages.mjs'

/** Chromium without a user interface, which needs half the CPU time. */
const HEADLESS_SHELL = 'chromium-headless-shell'

/** Returns the path of the executable, and installs it first if necessary. */
export function chromiumPath() {
  const found =
    process.env.HEARSAY_CHROMIUM ??
    [HEADLESS_SHELL, 'chromium', 'chromium-browser', 'google-chrome'].map(findProgram).find(Boolean)
  if (found) return found
  requirePrograms({ [HEADLESS_SHELL]: HEADLESS_SHELL })
  return findProgram(HEADLESS_SHELL)
}

/** Launches a headless browser, which the caller must close. */
export function openBrowser() {
  const { chromium } = createRequire(import.meta.url)('playwright-core')
  // Without a GPU, rendering is faster when it is not delegated to another process.
  const args = ['--no-sandbox', '--disable-gpu', '--disable-dev-shm-usage']
  return chromium.launch({ executablePath: chromiumPath(), args })
}
