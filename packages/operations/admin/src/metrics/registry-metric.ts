/** Adapts a metric definition to the interface that a Prometheus registry expects of its metrics. */
import type { Definition } from './definition.ts'

/** One sample as a registry represents it. */
export interface MetricValue {
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
  readonly metricName?: string
}

/**
 * Returns a metric whose series have the same names in both text formats. It does not ask a registry for its format,
 * because `Registry.merge` shares one metric between registries whose formats can differ.
 */
export function registryMetric(definition: Definition, values: () => readonly MetricValue[]): object {
  const { name, help, type } = definition
  let openMetricsFamily: string | undefined
  return {
    help,
    type,
    /**
     * `@prometheus-io/client` keeps the last values of a stopped worker if this property is 'sum', which is wrong for a
     * gauge. Both clients combine running workers by the aggregator in the result of `get`.
     */
    aggregator: type === 'gauge' ? 'omit' : 'sum',
    get name(): string {
      return name
    },
    /** An OpenMetrics scrape assigns each counter its name without `_total`, just before it reads that counter. */
    set name(family: string) {
      openMetricsFamily = family
    },
    /** The node owns the values, so a registry cannot reset them. */
    reset(): void {},
    get: async (): Promise<object> => ({ name, help, type, aggregator: 'sum', values: values() }),
    /** The registry prefers this method to `get` when it writes text. */
    async getForPromString(): Promise<object> {
      const family = openMetricsFamily
      openMetricsFamily = undefined
      // An OpenMetrics counter must end in `_total`. Like Go's client, keep any other name and give up the type.
      const printedType = family === name ? 'unknown' : type
      return {
        name: family ?? name,
        help,
        // An OpenMetrics registry appends `_total` to every sample whose type is the string 'counter'.
        type: { toString: (): string => printedType },
        values: values().map((value) => ({ metricName: name, ...value })),
      }
    },
  }
}
