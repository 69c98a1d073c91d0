/** The subject of each experiment, by its number. The number labels its seeds, and is an alias of its command. */
export const subjects: ReadonlyMap<string, string> = new Map([
  ['e0', 'simulator-speed'],
  ['e1', 'hang-detection'],
  ['e2', 'false-positives'],
  ['e2b', 'read-rate'],
  ['e2c', 'memberlist-baseline'],
  ['e5', 'crash-detection'],
  ['e7', 'gossip-spread'],
  ['e9', 'mass-join'],
  ['e13', 'partition-recovery'],
  ['e14', 'store-propagation'],
  ['e21', 'epidemics'],
  ['e23', 'address-change'],
  ['e24', 'broken-zones'],
])

/** Resolves the number of an experiment, and returns any other name unchanged. */
export const subjectOf = (name: string): string => subjects.get(name) ?? name
