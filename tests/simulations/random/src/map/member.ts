/** The program under test: a member with a replicated map. */
import { type ReplicatedMap, replicatedMap } from '@hearsay/map'
import { protocolOf } from '@hearsay/map/src/protocol.ts'
import type { HearsayNode, Ring } from '@hearsay/node'
import { MapFile } from '@hearsay/test-kit/simulation/map-file.ts'
import type { Container, Ending } from '@hearsay/test-kit/simulation/orchestrator/pod.ts'
import { Instance } from '../orchestrated/instance.ts'
import type { Role } from '../orchestrated/scene.ts'
import type { MapScene } from './scene.ts'

const NAME = 'sessions'

export class Member extends Instance {
  map: ReplicatedMap<number> | undefined
  readonly file: MapFile | undefined
  readonly #scene: MapScene

  constructor(scene: MapScene, container: Container, role: Role) {
    super(scene, container, role)
    this.#scene = scene
    if (scene.case.isOnDisk && role !== 'caller')
      this.file = scene.files.getOrInsertComputed(this.pod.volume!, () => new MapFile())
  }

  /** The map has no option for the number of tokens, and a few make a run much cheaper. */
  protected override ringOf(node: HearsayNode): Ring {
    const ring = node.ring(protocolOf(NAME).ring)
    const join = ring.join.bind(ring)
    ring.join = (options) => join({ ...options, tokens: this.#scene.case.tokens })
    return ring
  }

  protected override async startCalling(node: HearsayNode): Promise<void> {
    await super.startCalling(node)
    this.map = await replicatedMap<number>(node, NAME, { holdsData: false })
  }

  protected override async join(node: HearsayNode, _: Ring, mayFound: boolean | undefined): Promise<void> {
    this.map = await replicatedMap<number>(node, NAME, { storage: this.file?.storage, mayFound })
  }

  protected override onEnd(ending: Ending): void {
    super.onEnd(ending)
    this.file?.release()
    this.#scene.traffic.abandon(this)
  }
}
