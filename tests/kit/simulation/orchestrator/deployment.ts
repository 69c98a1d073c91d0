/** A Deployment with the default rolling update. Its pods have random names, and terminating ones do not count. */
import { Controller } from './controller.ts'
import type { Pod, Template } from './pod.ts'

/** The default of `maxSurge`, which is rounded up, and of `maxUnavailable`, which is rounded down. */
const SHARE = 0.25
const SUFFIX_LENGTH = 5

export class Deployment extends Controller {
  /** The wanted size of each revision's ReplicaSet, oldest first. */
  readonly #sizes = new Map<Template, number>()

  protected reconcile(): void {
    const sizes = this.#sizes
    const { template, replicas } = this
    const old = [...sizes.keys()].filter((each) => each !== template)
    const oldSize = old.reduce((sum, each) => sum + sizes.get(each)!, 0)
    const room = replicas + Math.ceil(replicas * SHARE) - oldSize
    const size = Math.min(replicas, Math.max(room, sizes.get(template) ?? 0))
    sizes.set(template, size)

    const minReady = replicas - Math.floor(replicas * SHARE)
    let spare = oldSize + this.#readyCount(template) - minReady
    const shrink = (revision: Template, wanted: number): void => {
      const count = Math.max(0, Math.min(wanted, spare))
      sizes.set(revision, sizes.get(revision)! - count)
      spare -= count
    }
    // Old pods that are not ready go first, because that costs no availability.
    for (const each of old) shrink(each, sizes.get(each)! - this.#readyCount(each))
    for (const each of old) shrink(each, sizes.get(each)!)
    for (const [revision, wanted] of sizes) this.#resize(revision, wanted)
  }

  #active(revision: Template): Pod[] {
    return this.pods.filter((pod) => pod.template === revision && !pod.isTerminating)
  }

  #readyCount(revision: Template): number {
    return Math.min(this.#sizes.get(revision)!, this.#active(revision).filter(({ isReady }) => isReady).length)
  }

  /** A ReplicaSet deletes pending pods first, then those that are not ready, and then the newest. */
  #resize(template: Template, size: number): void {
    const pods = this.#active(template)
    const rank = ({ host, isReady }: Pod): number => Number(host !== undefined) + Number(isReady)
    for (const pod of pods.toSorted((a, b) => rank(b) - rank(a)).slice(size)) pod.delete()
    for (let count = pods.length; count < size; count++) this.create({ name: this.#randomName(), template })
  }

  #randomName(): string {
    const suffix = Math.floor(this.platform.random() * 36 ** SUFFIX_LENGTH).toString(36)
    return `${this.name}-${suffix.padStart(SUFFIX_LENGTH, '0')}`
  }
}
