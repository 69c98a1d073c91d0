/** The metrics of rings with `handover`. */
import type { MoveMetrics, MoveStatus } from '@hearsay/ring'
import { byLabel, counter, type Definition, gauge, type Read, type Sample } from './definition.ts'
import { isLabelValue, OTHER } from './labels.ts'

const moveKinds: readonly string[] = ['join', 'leave', 'refill', 'spread']

/** Reads samples from every ring with `handover`, and labels them with the ring's name. */
const ofMoves =
  (read: (metrics: MoveMetrics) => readonly Sample[]): Read =>
  ({ moves }) =>
    moves.flatMap(([name, metrics]) => read(metrics).map(([labels, value]): Sample => [{ name, ...labels }, value]))

/** Reads one sample from each ring in which this node runs an instance or a move. */
const ofStatus = (read: (status: MoveStatus) => number | undefined): Read =>
  ofMoves(({ status }) => {
    const value = status && read(status)
    return value === undefined ? [] : [[{}, value]]
  })

function turn({ status }: MoveMetrics): Sample[] {
  if (!status?.move) return []
  const { kind, instances } = status.move
  const ids = new Set(instances.map((id) => (isLabelValue(id) ? id : OTHER)))
  // Prometheus reserves the label `instance` for the target.
  return [...ids].map((id) => [{ kind: moveKinds.includes(kind) ? kind : OTHER, instance_id: id }, 1])
}

export const moveMetrics: readonly Definition[] = [
  counter(
    'hearsay_ring_moves_total',
    'Moves of data that this node has run in a ring, by outcome',
    ofMoves(({ movesCompleted, movesAborted }) =>
      byLabel('outcome', { completed: movesCompleted, aborted: movesAborted }),
    ),
  ),
  counter(
    'hearsay_ring_repairs_total',
    'Repairs that the instances of this node have completed in a ring',
    ofMoves(({ repairsCompleted }) => [[{}, repairsCompleted]]),
  ),
  counter(
    'hearsay_ring_moved_items_total',
    'Items that this node has sent and received in the moves of a ring',
    ofMoves(({ itemsSent, itemsReceived }) => byLabel('direction', { sent: itemsSent, received: itemsReceived })),
  ),
  counter(
    'hearsay_ring_moved_bytes_total',
    'Bytes that this node has sent and received in the moves of a ring',
    ofMoves(({ bytesSent, bytesReceived }) => byLabel('direction', { sent: bytesSent, received: bytesReceived })),
  ),
  gauge(
    'hearsay_ring_move_in_progress',
    '1 for each instance of the move that has the turn in a ring, by kind',
    ofMoves(turn),
  ),
  gauge(
    'hearsay_ring_move_copied_items',
    'Items copied so far by the move that this node runs in a ring',
    ofStatus(({ move }) => move?.progress?.items),
  ),
  gauge(
    'hearsay_ring_move_copied_bytes',
    'Bytes copied so far by the move that this node runs in a ring',
    ofStatus(({ move }) => move?.progress?.bytes),
  ),
  gauge(
    'hearsay_ring_move_done_ratio',
    'Estimated share that is done of the move that this node runs in a ring, from 0 to 1',
    ofStatus(({ move }) => move?.progress?.share),
  ),
  gauge(
    'hearsay_ring_instances_waiting',
    'Instances of a ring that wait for their turn to copy data',
    ofStatus(({ waiting }) => waiting.length),
  ),
  gauge(
    'hearsay_ring_instances_unavailable',
    'Instances of a ring that have keys, and are stopped or lack their data',
    ofStatus(({ unavailable }) => unavailable.length),
  ),
  gauge(
    'hearsay_ring_instances_behind',
    'Running instances of a ring that this node knows to be catching up on missed writes',
    ofStatus(({ behind }) => behind.length),
  ),
  gauge(
    'hearsay_ring_copies',
    'Copies that each key of a ring has',
    ofStatus(({ copies }) => (copies.most > 0 ? copies.count : undefined)),
  ),
  gauge(
    'hearsay_ring_copies_missing',
    'Copies that each key of a ring has had, and no longer has',
    ofStatus(({ copies }) => (copies.most > 0 ? copies.most - copies.count : undefined)),
  ),
]
