// Goal: Prometheus accepts the configuration that the manual shows, and the alerts that it names. Method: Prometheus'
// own checker.
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { requirePrograms } from '@hearsay/test-kit/processes/debian-packages.mjs'
import { expect, it } from 'vitest'

it('the Prometheus configuration in the manual is valid, and loads the alert rules', () => {
  requirePrograms({ promtool: 'prometheus' })
  const docs = join(import.meta.dirname, '../../../../docs')
  const [, config = ''] = /```yaml\n([\s\S]*?)```/.exec(readFileSync(join(docs, 'troubleshooting.md'), 'utf8'))!
  const folder = mkdtempSync(join(tmpdir(), 'hearsay-prometheus-'))
  writeFileSync(join(folder, 'prometheus.yaml'), config)
  copyFileSync(join(docs, 'monitoring', 'alerts.yaml'), join(folder, 'alerts.yaml'))
  const said = execFileSync('promtool', ['check', 'config', join(folder, 'prometheus.yaml')], { encoding: 'utf8' })
  rmSync(folder, { recursive: true })
  expect(said).toContain('1 rule files found')
  expect(said).toMatch(/SUCCESS: \d+ rules found/)
})
