/**
 * Intentional differences between hearsay and memberlist v0.7.0. If an input names one of them, the verdicts must
 * differ. Any other difference is a bug.
 */
export const differences = {
  'unusual-forms':
    'An array in place of a struct or a key, and a map in place of bytes, are refused. No implementation produces these forms.',
  'relay-target':
    'An indirect ping whose target is not an IP address is ignored. memberlist tries to send a ping, and answers with a nack.',
  snappy: 'Snappy-compressed data is accepted, because Grafana’s fork sends it.',
  'missing-versions':
    'A member without all six version bytes is ignored. A record of it would stop all later push/pulls.',
  'address-forms': 'The 4-byte and the 16-byte form of one IPv4 address are the same address, not a conflict.',
  'proven-conflicts':
    'A name that is announced from another address causes a `conflict` event only once a ping has shown that both processes run.',
  'incarnation-zero': 'An unknown member with incarnation 0 is ignored. memberlist records it as dead.',
  'version-updates': 'A change in a member’s protocol versions causes an `update` event.',
  'moves-after-leave':
    'Without encryption, the name of a member that left moves to another address only when nothing answers at the old one.',
  'remembered-incarnations': 'The incarnation of an accusation is remembered, even if the accusation changes nothing.',
  'highest-incarnations':
    'Accusations and alive messages with the highest incarnations are ignored, so that no member reaches the last one.',
  'reply-address': 'A ping is answered only at the address of its sender or at that of a known member.',
  'wrapper-depth': 'Wrappers can be nested at most eight deep (`MAX_WRAPPER_DEPTH`).',
  'incompatible-versions':
    'Only the versions of live members must be compatible. Except in a join, an incompatible member is left out, and the others are merged.',
  'second-push-pull':
    'A join is followed by a second push/pull, which shows whether the other member accepted this one.',
  'field-limits':
    'Names must have 1 to 255 bytes, metadata at most 512, and addresses 4 or 16. Other messages are ignored.',
  'decompressed-size':
    'The compressed parts of a packet may expand to 40 MiB in total (`MAX_DECOMPRESSED_BYTES`). memberlist applies this limit to each part.',
  'state-size':
    'The application state is limited to 64 MiB (`MAX_USER_STATE_BYTES`), as in Grafana’s fork. The limit in memberlist is 20 MiB.',
  'pings-per-packet':
    'At most eight pings of one packet are answered (`MAX_PINGS_PER_PACKET`). Members send only one ping per packet.',
  'waiting-push-pulls':
    'With 127 push/pulls in progress, one that has waited 250 ms for its peer is evicted (`PUSH_PULL_GRACE_MS`). In memberlist the new one is refused.',
} as const

/** Identifier of an intentional difference. */
export type DifferenceId = keyof typeof differences
