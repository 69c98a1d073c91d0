/** A StatefulSet: ordinal names, volumes that outlast their pods, and an update of one pod at a time. */
import { Controller } from './controller.ts'
import type { PersistentVolume, Platform } from './platform.ts'
import type { Pod, Template } from './pod.ts'

export interface StatefulSetOptions {
  /** `podManagementPolicy`. It affects scaling, and not updates. */
  readonly policy?: 'OrderedReady' | 'Parallel'
  readonly hasVolumes?: boolean
}

export const ordinalOf = ({ name }: Pod): number => Number(name.slice(name.lastIndexOf('-') + 1))

const isHealthy = ({ isReady, isTerminating }: Pod): boolean => isReady && !isTerminating

export class StatefulSet extends Controller {
  /** The volume of each pod name. Deleting one gives the next pod of that name an empty volume. */
  readonly volumes = new Map<string, PersistentVolume>()
  /** The zone in which the next pod of a name is scheduled, unless it has a volume in another. */
  readonly nextZones = new Map<string, string>()
  readonly #options: StatefulSetOptions

  constructor(platform: Platform, name: string, template: Template, options: StatefulSetOptions = {}) {
    super(platform, name, template)
    this.#options = options
  }

  protected reconcile(): void {
    const isOrdered = this.#options.policy !== 'Parallel'
    const pods = this.pods.toSorted((a, b) => ordinalOf(b) - ordinalOf(a))
    const wanted = Array.from({ length: this.replicas }, (_, at) => pods.find((pod) => ordinalOf(pod) === at))
    for (const [ordinal, pod] of wanted.entries()) {
      if (!pod) this.#createAt(ordinal)
      if (isOrdered && !(pod && isHealthy(pod))) return
    }
    for (const pod of pods.filter((each) => ordinalOf(each) >= this.replicas)) {
      pod.delete()
      if (isOrdered) return
    }
    for (const pod of wanted.toReversed()) {
      if (pod && pod.template !== this.template) pod.delete()
      if (!pod || !isHealthy(pod)) return
    }
  }

  #createAt(ordinal: number): void {
    const name = `${this.name}-${ordinal}`
    const { zones } = this.platform.options
    if (this.#options.hasVolumes && !this.volumes.has(name)) this.volumes.set(name, this.platform.createVolume(name))
    const zone = this.nextZones.get(name) ?? zones?.[ordinal % zones.length]
    this.nextZones.delete(name)
    this.create({ name, template: this.template, volume: this.volumes.get(name), zone })
  }
}
