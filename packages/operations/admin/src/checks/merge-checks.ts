/** Detects two clusters that have merged. Members keep no record of a merge, so it is inferred from their rings. */
import type { InstanceView } from '@hearsay/ring'
import { stableName } from '@hearsay/runtime/internal'
import { names } from '../text.ts'
import { hostOf, isIngesterRing, productOf } from './components.ts'
import type { RingFacts, Survey } from './facts.ts'
import { counted, type Finding, limited } from './findings.ts'

/** Maximum number of instance naming schemes in a ring that are compared pairwise. */
const MAX_FAMILIES = 16

export function checkMerge(survey: Survey): readonly Finding[] {
  // Labels keep clusters apart, and a labelled cluster may mix products and naming schemes on purpose.
  if (survey.label !== '') return []
  const rings = survey.rings.filter(({ store }) => store === 'memberlist')
  const signs = [
    ...mixedProducts(rings),
    ...repeatedIds(survey),
    ...rings.filter(({ key }) => isIngesterRing(key)).flatMap(mixedFamilies),
  ]
  if (signs.length === 0) return []
  return [
    {
      code: 'CLUSTERS_MERGED',
      severity: 'error',
      summary: 'Two clusters seem to have merged',
      details: limited(signs),
      remedy:
        'Give each cluster its own cluster_label, then forget the foreign instances in each. If this is really one cluster, setting a label also clears this finding.',
    },
  ]
}

const healthyIn = ({ view }: RingFacts): readonly InstanceView[] =>
  view.instances.filter(({ isHeartbeatHealthy }) => isHeartbeatHealthy)

function mixedProducts(rings: readonly RingFacts[]): string[] {
  const inUse = rings.filter((ring) => productOf(ring.key) !== undefined && healthyIn(ring).length > 0)
  const products = [...Map.groupBy(inUse, ({ key }) => productOf(key) ?? '')]
  if (products.length < 2) return []
  return [`there are rings of ${names(products.map(([product, [ring]]) => `${product} (${ring?.key})`))}`]
}

/**
 * Reports instance IDs used on several hosts. Two clusters deployed from one Helm chart share IDs and overwrite each
 * other's entries.
 */
function repeatedIds({ views, rings }: Survey): string[] {
  const ids = new Set(rings.flatMap(({ view }) => view.instances.map(({ id }) => id)))
  return [...Map.groupBy(views, ({ name }) => stableName(name))].flatMap(([id, group]) => {
    const hosts = new Set(group.map(({ address }) => hostOf(address)))
    return ids.has(id) && hosts.size > 1 ? [`running members on ${names([...hosts])} share the instance id ${id}`] : []
  })
}

/**
 * Groups instances whose IDs differ only in digits into families. Two families in one zone that also differ in token
 * count, port or registration time indicate two deployments.
 */
function mixedFamilies(ring: RingFacts): string[] {
  const families = [...Map.groupBy(healthyIn(ring), ({ id }) => id.replace(/\d+/g, 'N'))]
    .filter(([, group]) => group.length > 1)
    .slice(0, MAX_FAMILIES)
  return families.flatMap(([name, group], index) =>
    families.slice(index + 1).flatMap(([otherName, other]) => {
      const zones = new Set(group.map(({ zone }) => zone))
      const difference = other.some(({ zone }) => zones.has(zone)) ? differenceOf(group, other) : undefined
      if (difference === undefined) return []
      return [
        `${ring.key} has ${counted(group.length, 'instance')} named ${name} and ${other.length} named ${otherName}, which ${difference}`,
      ]
    }),
  )
}

function differenceOf(left: readonly InstanceView[], right: readonly InstanceView[]): string | undefined {
  const differsIn = (read: (instance: InstanceView) => unknown): boolean => {
    const [one, other] = [new Set(left.map(read)), new Set(right.map(read))]
    return one.size === 1 && other.size === 1 && [...one][0] !== [...other][0]
  }
  if (differsIn(({ tokens }) => tokens.length)) return 'have different numbers of tokens'
  if (differsIn(({ address }) => address.slice(hostOf(address).length))) return 'listen on different ports'
  const isBefore = (early: readonly InstanceView[], late: readonly InstanceView[]): boolean => {
    const last = early.reduce((latest, { registeredAtMs }) => Math.max(latest, registeredAtMs), 0)
    return last > 0 && late.every(({ registeredAtMs }) => registeredAtMs > last)
  }
  return isBefore(left, right) || isBefore(right, left) ? 'registered at separate times' : undefined
}
