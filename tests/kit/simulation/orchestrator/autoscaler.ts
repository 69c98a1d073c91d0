/** A HorizontalPodAutoscaler with the default behaviour. */
import type { World } from '@hearsay/simulator'
import type { Controller } from './controller.ts'

export const SYNC_MS = 15_000
/** The default of `scaleDown.stabilizationWindowSeconds`. */
const STABILIZATION_MS = 300_000
const TOLERANCE = 0.1
/** One period adds this many pods, or doubles their number if that is more. */
const STEP_PODS = 4

export interface AutoscalerOptions {
  readonly min: number
  readonly max: number
  /** The total load, in units of one pod's target. */
  readonly load: () => number
  readonly stabilizationMs?: number
}

/** Scales a controller until the returned function is called. */
export function autoscale(world: World, controller: Controller, options: AutoscalerOptions): () => void {
  const { min, max, load, stabilizationMs = STABILIZATION_MS } = options
  let recent: { readonly atMs: number; readonly count: number }[] = []
  let cancel: () => void
  const sync = (): void => {
    const { replicas } = controller
    const wanted = Math.abs(load() / replicas - 1) <= TOLERANCE ? replicas : Math.ceil(load())
    recent = [...recent.filter(({ atMs }) => atMs > world.now - stabilizationMs), { atMs: world.now, count: wanted }]
    const next =
      wanted > replicas
        ? Math.min(wanted, Math.max(2 * replicas, replicas + STEP_PODS))
        : Math.min(replicas, Math.max(...recent.map(({ count }) => count)))
    const bounded = Math.min(max, Math.max(min, next))
    if (bounded !== replicas) controller.scale(bounded)
    cancel = world.schedule(SYNC_MS, sync)
  }
  sync()
  return () => cancel()
}
