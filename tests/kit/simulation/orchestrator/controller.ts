/** What a Deployment and a StatefulSet share: a wanted state, and a loop that approaches it after each change. */
import type { Platform } from './platform.ts'
import type { Pod, PodSpec, Template } from './pod.ts'

/** How long a controller takes to react. */
const REACTION_MS = 20

export abstract class Controller {
  readonly name: string
  /** The latest revision. */
  template: Template
  replicas = 0
  protected readonly platform: Platform
  readonly #own = new WeakSet<Pod>()
  #isDue = false

  constructor(platform: Platform, name: string, template: Template) {
    this.platform = platform
    this.name = name
    this.template = template
    platform.watch(() => this.#wake())
  }

  /** Its pods, including terminating ones, oldest first. */
  get pods(): Pod[] {
    return [...this.platform.pods].filter((pod) => this.#own.has(pod))
  }

  /** Whether it has exactly the wanted pods, and all of them run and are ready. */
  get isSettled(): boolean {
    const { pods } = this
    const isDone = (pod: Pod): boolean =>
      pod.isReady && pod.container?.isReady === true && !pod.isTerminating && pod.template === this.template
    return pods.length === this.replicas && pods.every(isDone)
  }

  scale(replicas: number): void {
    this.replicas = replicas
    this.platform.report(`${this.name} is scaled to ${replicas}`)
  }

  /** Starts a rolling update. An earlier template rolls back. By default it is `kubectl rollout restart`. */
  deploy(template: Template = { ...this.template }): void {
    this.template = template
    this.platform.report(`${this.name} is deployed`)
  }

  protected create(spec: PodSpec): void {
    this.#own.add(this.platform.createPod(spec))
  }

  protected abstract reconcile(): void

  #wake(): void {
    if (this.#isDue) return
    this.#isDue = true
    this.platform.world.schedule(REACTION_MS, () => {
      this.#isDue = false
      this.reconcile()
    })
  }
}
