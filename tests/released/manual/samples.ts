/** The code samples in the manual of the release. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { COMMITS, git, RELEASE } from '@hearsay/test-kit/releases.ts'
import { FOLDER } from './extract.ts'

export interface Sample {
  readonly page: string
  readonly title: string
  /** A unique file name. */
  readonly file: string
  readonly code: string
}

function samplesIn(page: string, text: string): readonly Sample[] {
  return Array.from(text.matchAll(/^```([jt]s)\n([\s\S]*?)^```$/gm), ([, language, code = ''], index) => ({
    page,
    title: `${page}, sample ${index + 1}`,
    file: `${page.replaceAll('/', '-')}-${index + 1}.${language}`,
    code,
  }))
}

/** The samples after the upgrade steps of the intended breaks. */
export const SAMPLES: readonly Sample[] = String(git('ls-tree', '-r', '--name-only', COMMITS[RELEASE]))
  .split('\n')
  .filter((file) => /^docs\/.*\.md$|(^|\/)README\.md$/.test(file))
  .flatMap((page) => samplesIn(page, readFileSync(join(FOLDER, page), 'utf8')))

/** Returns the samples of a page as they were released. */
export const releasedSamples = (page: string): readonly Sample[] =>
  samplesIn(page, String(git('show', `${COMMITS[RELEASE]}:${page}`)))
