/**
 * The codes of warnings and errors in logs. They do not change, so that alerts can name them. The page docs/reference/errors.md is made from
 * the comments: what happened, and after "Fix:" what to do.
 */
export type WarningCode =
  /**
   * This machine no longer has the address that the member advertises. Fix: restart the process, so that it announces
   * the new one. If the advertised address is configured, change it.
   */
  | 'HEARSAY_ADDRESS_GONE'
  /**
   * Another host has reached this member, which advertises an address that only this machine can use. Fix: set
   * `advertiseAddress` (`-memberlist.advertise-addr`).
   */
  | 'HEARSAY_ADVERTISED_ADDRESS_LOCAL'
  /**
   * A change took longer than `logLongerThanMs` to arrive. Fix: look for members that are overloaded, or whose clocks
   * differ.
   */
  | 'HEARSAY_BEACON_LATE'
  /** The store refused a beacon of the delay measurement. Only the measurement is affected. Fix: see `error`. */
  | 'HEARSAY_BEACON_UNPUBLISHED'
  /**
   * The clock of this machine is more than an hour ahead of those of most peers, which refuse its values. Fix: set
   * the clock (NTP).
   */
  | 'HEARSAY_CLOCK_AHEAD'
  /**
   * The clock of this machine is more than an hour behind those of most peers, whose values are refused here. Fix:
   * set the clock (NTP).
   */
  | 'HEARSAY_CLOCK_BEHIND'
  /**
   * Two clusters have met, for instance through a seed that both have, and are one now. Fix: if they do not belong
   * together, restart the members of one with a `label` of its own (`-memberlist.cluster-label`).
   */
  | 'HEARSAY_CLUSTERS_MERGED'
  /**
   * This process was stopped for seconds, and another one took its `dataDir`. This one no longer writes there. Fix:
   * stop one of them, or give each its own directory.
   */
  | 'HEARSAY_DATA_DIR_TAKEN'
  /**
   * Deleted data may return, because the deletion log has overflowed or a member runs a release without one. Fix:
   * delete it again. Empty a `dataDir` that is older than `logBeginsAt` before you use it.
   */
  | 'HEARSAY_DELETIONS_UNKNOWN'
  /** The hook `onDrain` of a ring threw. The instance leaves all the same. Fix: correct the hook; see `error`. */
  | 'HEARSAY_DRAIN_HOOK_FAILED'
  /**
   * A peer encrypts with a key that this member does not have. Fix: give both the same keys. `hearsay keys` shows
   * their fingerprints.
   */
  | 'HEARSAY_ENCRYPTION_KEY_MISMATCH'
  /** A peer encrypts, and this member has no key. Fix: give both the same keys. */
  | 'HEARSAY_ENCRYPTION_KEY_MISSING'
  /** The hook `onFlush` of a ring threw. Data of this instance may be lost. Fix: correct the hook; see `error`. */
  | 'HEARSAY_FLUSH_HOOK_FAILED'
  /**
   * A handler of requests threw, or a notification arrived for which there is no handler. Fix: correct the handler;
   * the stack is in `error`. An error that is meant for the caller needs a `code`.
   */
  | 'HEARSAY_HANDLER_FAILED'
  /** A bug in the HTTP API. The caller got the status 500. Fix: report it, with `error`. */
  | 'HEARSAY_HTTP_REQUEST_FAILED'
  /**
   * `incarnation.json` in `dataDir` was damaged, and has been renamed. The clock gives a new incarnation. Fix: check
   * the disk.
   */
  | 'HEARSAY_INCARNATION_DAMAGED'
  /**
   * The incarnation of this member is the highest possible, so that others no longer believe its refutations. Fix:
   * give the member another name.
   */
  | 'HEARSAY_INCARNATION_EXHAUSTED'
  /** The `load` of an `incarnationStore` returned something that is not a whole number. Fix: correct `load`. */
  | 'HEARSAY_INCARNATION_INVALID'
  /**
   * The `incarnationStore` or `dataDir` cannot be written. Fix: see `error`: the disk may be full, or the directory
   * read-only.
   */
  | 'HEARSAY_INCARNATION_UNSAVED'
  /**
   * No seed was joined in `joinRetry.maxRetries` rounds. The node runs alone, and keeps trying. Fix: look up the
   * reason in `error` in docs/troubleshooting.md.
   */
  | 'HEARSAY_JOIN_FAILED'
  /** A round over the seeds ended with an error. It is repeated. Fix: see `error`. */
  | 'HEARSAY_JOIN_ROUND_FAILED'
  /**
   * The file of encryption keys has changed, and cannot be used. Fix: correct the file as `problem` says. It is read
   * again without a restart.
   */
  | 'HEARSAY_KEY_FILE_INVALID'
  /**
   * A peer has another cluster label. Both ignore each other. Fix: give both the same `label`
   * (`-memberlist.cluster-label`). If the peer is of another cluster, remove its address from the seeds.
   */
  | 'HEARSAY_LABEL_MISMATCH'
  /**
   * The store of leases does not tell of changes, so a lease that is given back stays free for some time. Fix: do what
   * the message says, such as to pass a pool that connects to PostgreSQL directly.
   */
  | 'HEARSAY_LEASE_NOT_WATCHED'
  /**
   * Work under a lease goes on although the lease has ended, and another member may do the same work. Fix: stop when
   * `signal` aborts, and write with the fence.
   */
  | 'HEARSAY_LEASE_OVERRUN'
  /**
   * The store of leases does not answer. Nobody gets a lease, and holders lose theirs. Fix: check that the store
   * runs, and that this process reaches it.
   */
  | 'HEARSAY_LEASE_STORE_FAILED'
  /**
   * The store of leases answers, but cannot keep leases. Fix: do what `error` says: create the table, or grant the
   * permission.
   */
  | 'HEARSAY_LEASE_STORE_UNUSABLE'
  /**
   * The daemon stopped without telling all others. They notice it within seconds. Fix: nothing to do; see
   * `error`.
   */
  | 'HEARSAY_LEAVE_FAILED'
  /** The hook `onLeaving` of a ring threw. `onFlush` runs instead. Fix: correct the hook; see `error`. */
  | 'HEARSAY_LEAVING_HOOK_FAILED'
  /** A listener or delegate of the application threw. Fix: correct it; the stack is in the detail of the warning. */
  | 'HEARSAY_LISTENER_FAILED'
  /** A bug in hearsay. The member goes on. Fix: report it, with `error`. */
  | 'HEARSAY_MEMBERSHIP_FAULT'
  /**
   * A member was declared dead three times within ten minutes, and came back each time. Fix: see its own log: it
   * crashes, or others do not reach the address that it advertises.
   */
  | 'HEARSAY_MEMBER_FLAPPING'
  /**
   * Other members answer this one, but do not accept it as a member. Fix: add its address to their `allowedCidrs`
   * (`-memberlist.allowed-cidr`), or find out why a hook of their application refuses it.
   */
  | 'HEARSAY_MEMBER_NOT_ACCEPTED'
  /**
   * Other members cannot reach this one at the address that it advertises, and declare it dead again and again. Fix:
   * set `advertiseAddress` (`-memberlist.advertise-addr`) to an address that they reach, and open its port for UDP
   * and TCP.
   */
  | 'HEARSAY_MEMBER_UNREACHABLE'
  /** A `MultiClient` wrote to its primary store, but not to another one. Fix: see `store` and `error`. */
  | 'HEARSAY_MIRROR_WRITE_FAILED'
  /**
   * A `kvstore` block selects etcd or Consul and cannot be used, so its rings are looked for in the gossip store. Fix: see `error`.
   */
  | 'HEARSAY_KVSTORE_INVALID'
  /**
   * etcd or Consul cannot be reached, or denies access. The last ring stays readable, and the store is tried again. Fix: see `reason`
   * and `error`.
   */
  | 'HEARSAY_RING_STORE_FAILED'
  /**
   * The key of a ring is gone from etcd or Consul. The last ring stays readable until the next heartbeat creates the key again. Fix:
   * find out whether the store lost its data.
   */
  | 'HEARSAY_RING_STORE_KEY_DELETED'
  /**
   * A value in etcd or Consul is not a ring. It is not overwritten, and the last ring stays readable. Fix: delete the key, or give the
   * rings a prefix of their own.
   */
  | 'HEARSAY_RING_STORE_VALUE_INVALID'
  /** The runtime configuration file cannot be read, so the `multi` store stays as it is. Fix: see `error`. */
  | 'HEARSAY_RUNTIME_CONFIG_INVALID'
  /**
   * Two running processes have the same name, and others see only one of them. Fix: give each its own `name`
   * (`-memberlist.nodename`), or leave the name out.
   */
  | 'HEARSAY_NAME_IN_USE'
  /**
   * Other members connect to this one, but their packets do not arrive. Fix: open the port for UDP as well as for
   * TCP, or give all members `transport: 'tcp'`.
   */
  | 'HEARSAY_PACKETS_BLOCKED'
  /** The store refused a change of a partition ring. It is tried again. Fix: see `error`. */
  | 'HEARSAY_PARTITION_UPDATE_FAILED'
  /**
   * A peer does not encrypt, and this member requires it. Fix: give both the same keys. A running cluster changes to
   * encryption in the steps of docs/deployment.md.
   */
  | 'HEARSAY_PEER_NOT_ENCRYPTED'
  /** The function `addresses` of a `ClientPool` threw. All clients stay. Fix: correct the function; see `error`. */
  | 'HEARSAY_POOL_ADDRESSES_FAILED'
  /** The function `close` of a `ClientPool` threw. Fix: correct the function; see `error`. */
  | 'HEARSAY_POOL_CLOSE_FAILED'
  /** A health check of a `ClientPool` failed, and the client was closed. Fix: check the server at `address`. */
  | 'HEARSAY_POOL_SERVER_UNHEALTHY'
  /**
   * Members are probed every few milliseconds. The interval was probably meant in seconds. Fix: give
   * `tuning.probe.intervalMs` in milliseconds: a second is 1000.
   */
  | 'HEARSAY_PROBE_INTERVAL_SHORT'
  /**
   * The probe timeout is too long for the interval. Fix: make `tuning.probe.timeoutMs` less than half of
   * `intervalMs`.
   */
  | 'HEARSAY_PROBE_TIMEOUT_LONG'
  /**
   * The configuration file is one of Mimir, Loki or Tempo, whose members speak another transport than the default
   * profile. Fix: add `-profile=mimir`. If the other members are hearsay under `lan`, add `-profile=lan`.
   */
  | 'HEARSAY_PROFILE_MISSING'
  /**
   * An instance of a ring is registered with `0.0.0.0` or `::`, to which clients cannot connect. Fix: set its
   * `address` (`-ring.instance-addr`) to one of this host.
   */
  | 'HEARSAY_RING_ADDRESS_WILDCARD'
  /**
   * The entry of this instance in a ring was damaged, and has been repaired. Fix: if it happens again and again, look
   * for another program that writes to the ring.
   */
  | 'HEARSAY_RING_ENTRY_REPAIRED'
  /**
   * The store refused a heartbeat. When several are missing, others take the instance for unhealthy. Fix: see
   * `error`.
   */
  | 'HEARSAY_RING_HEARTBEAT_FAILED'
  /** Two instances share one entry of a ring. Fix: give each its own `instanceId` (`-ring.instance-id`). */
  | 'HEARSAY_RING_ID_IN_USE'
  /**
   * The heartbeat timeout of a ring is below one second, and heartbeats have whole seconds. Its instances own keys
   * only now and then. Fix: give `heartbeatTimeoutMs` in milliseconds: a minute is 60000.
   */
  | 'HEARSAY_RING_TIMEOUT_SHORT'
  /**
   * Two instances chose the same tokens. This one has lost them, and takes new ones. Fix: if it happens again and
   * again, look for two instances that use one tokens file.
   */
  | 'HEARSAY_RING_TOKENS_TAKEN'
  /**
   * A seed on this machine has no port. It stands for this member itself, so that nobody was joined. Fix: write
   * `127.0.0.1:PORT`, with the port of another member.
   */
  | 'HEARSAY_SEED_PORT_MISSING'
  /** A function or file that names the seeds failed. The last seeds stay. Fix: see `error`. */
  | 'HEARSAY_SEED_PROVIDER_FAILED'
  /**
   * A seed was not joined. It is tried again as long as the process runs. Fix: look up the `reason` in
   * docs/troubleshooting.md.
   */
  | 'HEARSAY_SEED_UNREACHABLE'
  /** A listener of Serf events or queries threw. Fix: correct the listener; see `error`. */
  | 'HEARSAY_SERF_LISTENER_FAILED'
  /**
   * The configuration file has settings of other programs, or names environment variables that are not set. Fix: if
   * one of the settings was to have an effect, correct its name, or set the variables.
   */
  | 'HEARSAY_SETTINGS_IGNORED'
  /**
   * A Socket.IO server has the option `connectionStateRecovery`, which the adapter does not support. Fix: remove the
   * option, and let clients ask for what they have missed.
   */
  | 'HEARSAY_SOCKET_IO_NO_RECOVERY'
  /**
   * Another Socket.IO server did not get a message, or did not answer. Its clients may have missed a broadcast. Fix:
   * see `error` and the log of that server, which may be overloaded.
   */
  | 'HEARSAY_SOCKET_IO_UNREACHED'
  /**
   * This member cannot publish that it runs Socket.IO, so that other servers send it nothing. Fix: see `error`. Under
   * the profile `mimir` a node needs `allowForeignCodecs`.
   */
  | 'HEARSAY_SOCKET_IO_UNSEEN'
  /**
   * The store is larger than what peers accept in one encrypted message. New members do not get it. Fix: keep less in
   * the store.
   */
  | 'HEARSAY_STATE_TOO_LARGE'
  /**
   * `store.snapshot` in `dataDir` was damaged, and has been renamed. Other members that run still have the values.
   * Fix: check the disk.
   */
  | 'HEARSAY_STORE_DAMAGED'
  /**
   * A listener of the store threw. The others are still called. Fix: correct the listener; the stack is in the detail
   * of the warning.
   */
  | 'HEARSAY_STORE_LISTENER_FAILED'
  /** `configure` of a `MultiClient` got a name that no store has. Fix: use one of the names in `stores`. */
  | 'HEARSAY_STORE_UNKNOWN'
  /**
   * `dataDir` cannot be written. It is tried again. Fix: see `why`: the disk may be full, or the directory read-only.
   */
  | 'HEARSAY_STORE_UNSAVED'
  /**
   * A member is alive, but for a minute no connection to it could be opened. Changes of the store reach it late. Fix:
   * let TCP through to the addresses that the warning names, as well as UDP.
   */
  | 'HEARSAY_STREAMS_BLOCKED'
  /**
   * The tokens file of an instance was damaged, and has been renamed. The instance takes new tokens, and so other
   * keys. Fix: check the disk.
   */
  | 'HEARSAY_TOKENS_DAMAGED'
  /**
   * The tokens file cannot be written. It is tried again; until then, a restart may give the instance other keys. Fix:
   * see `error`: the disk may be full, or the directory read-only.
   */
  | 'HEARSAY_TOKENS_UNSAVED'
  /**
   * A value is dated more than an hour ahead, and was not accepted. Fix: set the clock of the `writer`, or of this
   * machine.
   */
  | 'HEARSAY_VALUE_FROM_FUTURE'
  /**
   * A peer sent a value that cannot be merged here; `reason` says why. Fix: for `unknown-codec`, declare the type in
   * `values`. For `type-mismatch`, delete the key. Otherwise see `error`.
   */
  | 'HEARSAY_VALUE_REFUSED'
  /**
   * A value type of the application threw. The value stays as it is. Fix: correct the type; the stack is in the
   * detail of the warning.
   */
  | 'HEARSAY_VALUE_TYPE_FAILED'
  /**
   * The function of an update called `set`, `add`, `delete` or `clear` and discarded the result, so that edit was not
   * written. Fix: values are immutable; return the result, as in `(map) => map.set('a', 1).set('b', 2)`.
   */
  | 'HEARSAY_EDIT_DISCARDED'
