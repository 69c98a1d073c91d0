/** Request duration and error metrics by request name, for both the caller and the handler. */
import type { RequestCounts } from '../admin-node.ts'
import { counter, type Definition, histogram, histogramSamples, type Read, type Sample } from './definition.ts'

const bySideAndName =
  (samples: (labels: Readonly<Record<string, string>>, counts: RequestCounts) => Sample[]): Read =>
  ({ messaging }) =>
    Object.entries({ caller: messaging?.sentByName, handler: messaging?.handledByName }).flatMap(([side, all = []]) =>
      Array.from(all).flatMap(([name, counts]) => samples({ side, name }, counts)),
    )

export const requestMetrics: readonly Definition[] = [
  histogram(
    'hearsay_request_duration_seconds',
    'Duration of finished requests, by side (caller or handler) and name',
    bySideAndName(histogramSamples),
  ),
  counter(
    'hearsay_request_errors_total',
    'Requests that failed, by side (caller or handler) and name',
    bySideAndName((labels, { errors }) => [[labels, errors]]),
  ),
]
