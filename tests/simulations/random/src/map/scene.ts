/** The scene of `orchestrated`, with the files, calls and history of a map. */
import type { MapFile } from '@hearsay/test-kit/simulation/map-file.ts'
import type { PersistentVolume } from '@hearsay/test-kit/simulation/orchestrator/platform.ts'
import type { Journal } from '../harness/journal.ts'
import { type Mode, Scene } from '../orchestrated/scene.ts'
import type { MapCase } from './case.ts'
import { History, type MapInvariant } from './history.ts'
import { Member } from './member.ts'
import { Traffic } from './traffic.ts'

export class MapScene extends Scene {
  readonly files = new Map<PersistentVolume, MapFile>()
  /** The ledger, for the invariants of the map. */
  readonly journal: Journal<MapInvariant> = this.ledger as Journal
  readonly history = new History(this.journal)
  readonly traffic: Traffic = new Traffic(this)

  constructor(each: MapCase, mode: Mode) {
    super(each, mode, (scene, container, role) => new Member(scene as MapScene, container, role).run())
  }

  override get serving(): Member[] {
    return super.serving as Member[]
  }

  override get callers(): Member[] {
    return super.callers as Member[]
  }
}
