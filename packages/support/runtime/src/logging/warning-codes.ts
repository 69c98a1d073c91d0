/**
 * The codes of logged warnings and errors. They are stable, so alerts can match on them. docs/reference/errors.md is
 * generated from the comments, which state what happened and, after "Fix:", what to do.
 */
export type WarningCode =
  /**
   * Connections of the `tcp` transport wait to be accepted, and it cannot start the child process that lets it accept
   * several at once. Fix: see `error`, or shorten the tasks that block the event loop.
   */
  | 'HEARSAY_ACCEPT_BACKLOG'
  /**
   * This machine no longer has the address that the member advertises. Fix: restart the process so that it advertises
   * the new address. If the advertised address is configured explicitly, update it.
   */
  | 'HEARSAY_ADDRESS_GONE'
  /**
   * Traffic was refused, or a member was left out of the member list, because the address in `peer` is outside the
   * allowed networks. Fix: if the peer is trusted, add its network to `allowedCidrs` (`-memberlist.allowed-cidr`). If
   * it has another address inside them, set its `bindAddress` to that one.
   */
  | 'HEARSAY_ADDRESS_NOT_ALLOWED'
  /**
   * Another host has contacted this member, but the advertised address is reachable only from this machine. Fix: set
   * `advertiseAddress` (`-memberlist.advertise-addr`).
   */
  | 'HEARSAY_ADVERTISED_ADDRESS_LOCAL'
  /**
   * At SIGHUP, the file of the API token was missing, empty or invalid. The daemon keeps its current token. Fix: correct
   * the file as `problem` describes, and send SIGHUP again.
   */
  | 'HEARSAY_API_TOKEN_INVALID'
  /**
   * The daemon found no private, writable directory for the token that it generated, so no client can read the token.
   * Fix: set `-server.api-token-file`.
   */
  | 'HEARSAY_API_TOKEN_UNSAVED'
  /** A change took longer than `logLongerThanMs` to propagate. Fix: look for overloaded members or clock skew. */
  | 'HEARSAY_BEACON_LATE'
  /**
   * The store rejected a beacon used to measure propagation delay. Only the measurement is affected. Fix: see `error`.
   */
  | 'HEARSAY_BEACON_UNPUBLISHED'
  /**
   * A logger threw, or a callback of a component without a logger did. Fix: correct it; the stack trace is in the
   * warning's detail.
   */
  | 'HEARSAY_CALLBACK_FAILED'
  /**
   * This machine's clock is more than an hour ahead of most peers, which can reject its values. Fix: synchronize the
   * clock (NTP).
   */
  | 'HEARSAY_CLOCK_AHEAD'
  /**
   * This machine's clock is more than an hour behind most peers, so it can reject their values. Fix: synchronize the
   * clock (NTP).
   */
  | 'HEARSAY_CLOCK_BEHIND'
  /**
   * This machine's clock went back by more than an hour, while running or since the last snapshot. Fix: if it was
   * ahead, repeat the writes and deletions that other members lack. If it is behind now, synchronize it (NTP).
   */
  | 'HEARSAY_CLOCK_SET_BACK'
  /**
   * The clock of `member` is more than 3 s from the majority's or, without a majority, from this member's. Fix:
   * synchronize the clocks (NTP).
   */
  | 'HEARSAY_CLOCK_SKEW'
  /**
   * Two clusters have merged, for example through a shared seed. Fix: if this is unintended, restart the members of one
   * cluster with a different `label` (`-memberlist.cluster-label`).
   */
  | 'HEARSAY_CLUSTERS_MERGED'
  /**
   * The configuration file contains no settings, so it provides no seeds, label or keys. Fix: check the path, and the
   * program that writes the file.
   */
  | 'HEARSAY_CONFIG_EMPTY'
  /**
   * A seed list in the configuration file is empty or incomplete, usually because an environment variable is empty.
   * Fix: set the variable and pass `-config.expand-env`. To start alone intentionally, write `join_members: []`.
   */
  | 'HEARSAY_CONFIG_SEEDS_MISSING'
  /**
   * The configuration file contains no-break spaces or invisible characters, which hide keys from other YAML parsers.
   * Fix: replace them with ordinary spaces, and run `-config.check`.
   */
  | 'HEARSAY_CONFIG_WHITESPACE'
  /**
   * A connection to a live member stopped acknowledging data without being closed, and was replaced by a working one.
   * Fix: if it recurs, look for a NAT gateway or firewall that drops TCP flows, or for a link that drops large packets
   * (MTU).
   */
  | 'HEARSAY_CONNECTION_REPLACED'
  /**
   * A reader, handler or topic listener has consumed nothing for 30 s, or has delayed a `publish` for that long.
   * Once the queue of a reader or handler reaches 4 MiB, senders fail with `MEMBER_SLOW`. Fix: find what is blocking
   * it, and close iterators that are no longer read. An asynchronous request schema is reported after 3 s, and the
   * handler of a stream a minute after the stream was cut.
   */
  | 'HEARSAY_CONSUMER_STALLED'
  /**
   * Another process took over the `dataDir` while this one was paused for several seconds, or the directory was
   * replaced by one with another lock or label. This process no longer writes to it. Fix: give each member its own
   * directory, and restart this one.
   */
  | 'HEARSAY_DATA_DIR_TAKEN'
  /**
   * A file in `dataDir` was removed or changed while the member was running, and is written again from memory. Fix:
   * stop the member before you move, empty or restore its directory.
   */
  | 'HEARSAY_DATA_DIR_CHANGED'
  /**
   * Deleted data may reappear, because the deletion log has overflowed, or does not cover a custom type.
   * Fix: delete the data again. Empty any `dataDir` older than `logBeginsAt` before using it.
   */
  | 'HEARSAY_DELETIONS_UNKNOWN'
  /**
   * A saved value of a custom type is older than the tombstones, and has entries that the cluster lacks. Fix: nothing,
   * if they were removed. Otherwise write them again from `kv.withheld()`, which lists every such value.
   */
  | 'HEARSAY_SAVED_VALUE_WITHHELD'
  /**
   * Members wrote values of two types to one key concurrently, and the value of type `lost` was replaced. Fix: use one
   * value type per key, and write the lost data under another key.
   */
  | 'HEARSAY_TYPE_CONFLICT'
  /**
   * A `deletions-*.log` in `dataDir` is missing, or was corrupt and has been renamed. The values are intact, and other
   * running members still have the deletion log. Fix: check the disk, and copy or restore `dataDir` only as a whole.
   */
  | 'HEARSAY_DELETION_LOG_DAMAGED'
  /**
   * A step of the leave at the end of `await using` failed, such as leaving a ring. The member was still closed. Fix:
   * await `leave()` inside the block, to handle the error or to allow more than 5 s.
   */
  | 'HEARSAY_DISPOSE_FAILED'
  /**
   * `routeToOwner` answered a request with 503, because no owner of its key accepted it, or with 500, because `key` threw
   * or returned no string. Fix: see `error`. Every member of the ring has to call `routeToOwner` before it joins.
   */
  | 'HEARSAY_HTTP_NOT_ROUTED'
  /**
   * A peer encrypts with a key that this member does not have. Fix: configure the same keys on both. `hearsay keys`
   * shows their fingerprints.
   */
  | 'HEARSAY_ENCRYPTION_KEY_MISMATCH'
  /**
   * This member has had no live Mimir, Loki or Tempo server for a minute. It still shows their entries, as old. Fix:
   * check that the servers are running and reachable. For a partition ring of your own, pass `hasForeignOwners: false`
   * to `own()`.
   */
  | 'HEARSAY_ENTRIES_REMEMBERED'
  /**
   * This member reconnected after losing all servers, and took over their rings, which lack entries or edits that it
   * had. Fix: repeat such an edit. Nothing else is needed if their cluster was replaced or the instances were removed.
   */
  | 'HEARSAY_ENTRIES_DISCARDED'
  /**
   * A seed or a failed member leads to dskit servers that were not part of this cluster within the lifetime of
   * tombstones. Fix: check the seeds, and restart the members of one group. To join the seeds regardless, set
   * `rejoinEveryMs` (`-memberlist.rejoin-interval`).
   */
  | 'HEARSAY_REJOIN_DECLINED'
  /**
   * Over the `tcp` transport, the last other member was declared dead two minutes ago, and none has been found since.
   * Fix: check the network, and that the seeds lead to running members.
   */
  | 'HEARSAY_MEMBER_ISOLATED'
  /** A peer encrypts, but this member has no key. Fix: configure the same keys on both. */
  | 'HEARSAY_ENCRYPTION_KEY_MISSING'
  /**
   * A request handler threw, or a notification arrived that has no handler. Fix: correct the handler; the stack trace
   * is in `error`. An error intended for the caller needs a `code`.
   */
  | 'HEARSAY_HANDLER_FAILED'
  /**
   * A handler has too many calls in flight, and rejects requests with `TOO_MANY_REQUESTS`. Other handlers are not
   * affected. Fix: make the handler return when its `signal` aborts, or send it fewer concurrent requests. The
   * handler of a stream is reported when its unfinished calls help to cause `TOO_MANY_STREAMS`.
   */
  | 'HEARSAY_HANDLER_OVERLOADED'
  /**
   * An internal error occurred in the HTTP API, and the client received status 500. Fix: report it as a bug, including
   * `error`.
   */
  | 'HEARSAY_HTTP_REQUEST_FAILED'
  /**
   * `incarnation.json` in `dataDir` was corrupt and has been renamed. A new incarnation is derived from the clock. Fix:
   * check the disk.
   */
  | 'HEARSAY_INCARNATION_DAMAGED'
  /**
   * This member's incarnation has reached its maximum, so peers ignore its refutations. Fix: give the member another
   * name.
   */
  | 'HEARSAY_INCARNATION_EXHAUSTED'
  /**
   * An alive, suspect or dead message from `peer` was ignored, because its incarnation is so close to 2^32 that the
   * member could not refute it. Fix: check the program at that address, which may only be forwarding the message.
   * Encryption keys exclude unauthorized senders.
   */
  | 'HEARSAY_INCARNATION_TOO_HIGH'
  /**
   * The incarnation could not be written to the `incarnationStore` or `dataDir`. Fix: see `error`; the disk may be
   * full, or the directory read-only.
   */
  | 'HEARSAY_INCARNATION_UNSAVED'
  /**
   * `onJoinFailed`, or a callback of a `SeedJoiner`, threw. Joining continues. Fix: correct the callback; see `error`.
   */
  | 'HEARSAY_JOIN_CALLBACK_FAILED'
  /**
   * No seed could be joined in `joinRetry.maxRetries` rounds. The node runs alone and keeps retrying. Fix: look up the
   * reason from `error` in docs/troubleshooting.md.
   */
  | 'HEARSAY_JOIN_FAILED'
  /** An attempt to join the seeds failed with an error, and will be retried. Fix: see `error`. */
  | 'HEARSAY_JOIN_ROUND_FAILED'
  /**
   * The encryption key file has changed and is invalid. Fix: correct the file as described in `problem`. It is reloaded
   * without a restart.
   */
  | 'HEARSAY_KEY_FILE_INVALID'
  /**
   * A peer uses a different cluster label, so the two members ignore each other. Fix: configure the same `label`
   * (`-memberlist.cluster-label`) on both. If the peer belongs to another cluster, remove its address from the seeds.
   */
  | 'HEARSAY_LABEL_MISMATCH'
  /**
   * Redis or Kubernetes denies permission to remove unused leases, so they accumulate. Leases still work. Fix: grant
   * the permission named in `error`, or pass `cleanup: false` to the store.
   */
  | 'HEARSAY_LEASE_CLEANUP_DENIED'
  /**
   * The rows of unused leases cannot be deleted from PostgreSQL. Leases still work. Fix: grant DELETE and run the SQL
   * from `postgresLeasesCleanupSql()` as the message describes, or pass `cleanup: false`.
   */
  | 'HEARSAY_LEASE_CLEANUP_FAILED'
  /**
   * A scheduled job has already run for a tick more than a minute ahead of the local clock. It keeps running, and may
   * run more often than scheduled while the clocks differ. Fix: synchronize the clocks of all replicas, then rename the
   * job to discard such ticks.
   */
  | 'HEARSAY_LEASE_CLOCK_SKEW'
  /**
   * The lease store does not deliver change notifications, so a released lease is acquired only after a delay. Fix:
   * follow the advice in the message, for example by passing a pool that connects directly to PostgreSQL.
   */
  | 'HEARSAY_LEASE_NOT_WATCHED'
  /**
   * Work is still running after its lease ended, so another member may be doing the same work. Fix: stop when `signal`
   * aborts, and pass the fencing token with every write.
   */
  | 'HEARSAY_LEASE_OVERRUN'
  /**
   * A lease query timed out in a connection pool or pooler shared with the application. Fix: give `postgresLeases` a
   * `pg.Pool` that can open its own connections to the server.
   */
  | 'HEARSAY_LEASE_POOL_BUSY'
  /**
   * The lease store is not responding. No lease can be acquired, and current holders lose theirs. Fix: check that the
   * store is running and reachable from this process.
   */
  | 'HEARSAY_LEASE_STORE_FAILED'
  /**
   * Redis has just started and may have lost track of a holder, so no lease is granted for `durationMs`. Fix: wait, or
   * lower `durationMs` in development.
   */
  | 'HEARSAY_LEASE_STORE_STARTING'
  /**
   * The lease store responds but cannot store leases. Fix: apply the remedy in `error`, such as a permission to grant
   * or an eviction policy to change.
   */
  | 'HEARSAY_LEASE_STORE_UNUSABLE'
  /**
   * The store failed to read or record the ticks of a scheduled job. The call retries for `storeTimeoutMs`. Fix: check
   * that the store is running and reachable from this process.
   */
  | 'HEARSAY_LEASE_TICK_DELAYED'
  /**
   * A tick of a scheduled job did not finish, because its runner crashed, was stopped or lost the lease. Fix: check
   * that replica's log. Pass `onCrash: 'retry'` to have another replica rerun such a tick.
   */
  | 'HEARSAY_LEASE_TICK_INTERRUPTED'
  /**
   * `leave()` closed the member while handlers were still running, or messages were unacknowledged or unread. Fix:
   * raise `flushTimeoutMs`, or finish that work before leaving.
   */
  | 'HEARSAY_LEAVE_CUT_SHORT'
  /**
   * The daemon stopped without notifying all peers. They detect it within seconds. Fix: no action is needed; see
   * `error` for the cause.
   */
  | 'HEARSAY_LEAVE_FAILED'
  /** A ring's `onLeaving` hook threw, so `onFlush` runs instead. Fix: correct the hook; see `error`. */
  | 'HEARSAY_LEAVING_HOOK_FAILED'
  /** An application listener or delegate threw. Fix: correct it; the stack trace is in the warning's detail. */
  | 'HEARSAY_LISTENER_FAILED'
  /** An internal error occurred in membership. The member keeps running. Fix: report it as a bug, including `error`. */
  | 'HEARSAY_MEMBERSHIP_FAULT'
  /**
   * A member was declared dead and came back three times within ten minutes. Fix: check that member's log; it keeps
   * crashing, or its advertised address is unreachable.
   */
  | 'HEARSAY_MEMBER_FLAPPING'
  /**
   * Peers reply to this member but do not admit it to their cluster. Fix: add its address to their `allowedCidrs`
   * (`-memberlist.allowed-cidr`), or find out why one of their application's hooks rejects it.
   */
  | 'HEARSAY_MEMBER_NOT_ACCEPTED'
  /**
   * Peers cannot reach this member at its advertised address, and repeatedly declare it dead. Fix: set
   * `advertiseAddress` (`-memberlist.advertise-addr`) to a reachable address, or to its interface name or network, and
   * open the port for UDP and TCP.
   */
  | 'HEARSAY_MEMBER_UNREACHABLE'
  /**
   * Messages for this member were discarded: broadcasts sent while it was disconnected or too slow, or messages without
   * backpressure that overflowed the buffer of a `messages()` reader. Fix: listen for the `gap` event and reload the
   * state that depends on broadcasts; read faster, or close iterators that are no longer read.
   */
  | 'HEARSAY_MESSAGES_LOST'
  /**
   * Broadcasts, topic messages or retained notifications have resolved, but this member reaches none of its peers. They
   * are lost if this process stops before it reconnects. Fix: check its network or proxy, unless `members` have
   * crashed.
   */
  | 'HEARSAY_MESSAGES_UNACKNOWLEDGED'
  /**
   * The member stopped with at least `count` messages whose calls had resolved, but which `members` had not
   * acknowledged, and no other member took note of that. Fix: stop a sidecar proxy only after `leave()` has resolved.
   * Receivers that are still running may have had no gap, and must reload.
   */
  | 'HEARSAY_MESSAGES_UNDELIVERED'
  /**
   * A `MultiClient` wrote to its primary store, but failed to write to a secondary one. Fix: see `store` and `error`.
   */
  | 'HEARSAY_MIRROR_WRITE_FAILED'
  /**
   * A `kvstore` block that selects etcd or Consul is invalid, so its rings are read from the gossip store instead. Fix:
   * see `error`.
   */
  | 'HEARSAY_KVSTORE_INVALID'
  /**
   * etcd or Consul is unreachable or denies access. The last known ring stays readable, and the request is retried.
   * Fix: see `reason` and `error`.
   */
  | 'HEARSAY_RING_STORE_FAILED'
  /**
   * Writes to etcd or Consul failed during shutdown, so the instance remains in the ring. Fix: restart the instance, or
   * forget it once the store is available.
   */
  | 'HEARSAY_RING_STORE_ABANDONED'
  /**
   * A ring in etcd or Consul is readable, but the instance could not be registered in it. The write is retried. Fix:
   * see `error`.
   */
  | 'HEARSAY_RING_STORE_JOIN_FAILED'
  /**
   * A ring could not be mirrored to the secondary store of `multi`. The next write mirrors it again. Fix: see `error`,
   * and do not switch to that store yet.
   */
  | 'HEARSAY_RING_STORE_MIRROR_FAILED'
  /**
   * A ring's key was deleted from etcd or Consul. The last known ring stays readable until the next heartbeat recreates
   * the key. Fix: check whether the store lost its data.
   */
  | 'HEARSAY_RING_STORE_KEY_DELETED'
  /**
   * The key of a ring in etcd or Consul holds another value. It is not overwritten, and the last known ring stays
   * readable. Fix: check the key and its prefix. Remove the value only if it is a damaged ring.
   */
  | 'HEARSAY_RING_STORE_VALUE_INVALID'
  /**
   * A runtime configuration file is unreadable or invalid, or has a setting that cannot be applied to the `multi`
   * store. Fix: see `error`.
   */
  | 'HEARSAY_RUNTIME_CONFIG_INVALID'
  /**
   * Two running processes have the same member name, and peers see only one of them. Fix: give each a unique `name`
   * (`-memberlist.nodename`), or omit the name.
   */
  | 'HEARSAY_NAME_IN_USE'
  /**
   * The configuration file sets a member name that belongs to a Mimir, Loki or Tempo server, so this member uses a
   * different one. Fix: set `-memberlist.nodename` to choose the name.
   */
  | 'HEARSAY_NAME_REPLACED'
  /**
   * Peers can connect to this member, but their packets do not arrive. Fix: open the port for UDP as well as TCP, or
   * use the TCP transport on all members: `transport: 'tcp'` in `createNode`, `tcpTransport()` for a `Memberlist`.
   */
  | 'HEARSAY_PACKETS_BLOCKED'
  /** The store rejected an update to a partition ring. It is retried. Fix: see `error`. */
  | 'HEARSAY_PARTITION_UPDATE_FAILED'
  /**
   * A peer does not encrypt, but this member requires encryption. Fix: configure the same keys on both. To enable
   * encryption in a running cluster, follow the steps in docs/security.md.
   */
  | 'HEARSAY_PEER_NOT_ENCRYPTED'
  /** The `addresses` function of a `ClientPool` threw. All clients are kept. Fix: correct the function; see `error`. */
  | 'HEARSAY_POOL_ADDRESSES_FAILED'
  /** The `close` function of a `ClientPool` threw. Fix: correct the function; see `error`. */
  | 'HEARSAY_POOL_CLOSE_FAILED'
  /** A `ClientPool` health check failed, and the client was closed. Fix: check the server at `address`. */
  | 'HEARSAY_POOL_SERVER_UNHEALTHY'
  /**
   * Presence updates between this member and another live one keep failing, so one of them has an incomplete list. Fix:
   * see `reason`. Usually the TCP port of `member` is blocked.
   */
  | 'HEARSAY_PRESENCE_NOT_REPLICATED'
  /**
   * The configuration file is for Mimir, Loki or Tempo, which use a different transport than the default profile. Fix:
   * add `-profile=mimir`. If the other members are hearsay with the `lan` profile, add `-profile=lan`.
   */
  | 'HEARSAY_PROFILE_MISSING'
  /**
   * This instance's ring entry was corrupt and has been repaired. Fix: if it recurs, look for another program that
   * writes to the ring.
   */
  | 'HEARSAY_RING_ENTRY_REPAIRED'
  /**
   * This member removed the instance in `forgotten` from a ring, because its heartbeats had stopped. Fix: if instances
   * should keep their tokens for longer, raise `autoForgetAfterMs` (`-ring.auto-forget-unhealthy-periods`).
   */
  | 'HEARSAY_RING_INSTANCE_FORGOTTEN'
  /**
   * The store rejected a heartbeat. After several missed heartbeats, peers consider the instance unhealthy. Fix: see
   * `error`.
   */
  | 'HEARSAY_RING_HEARTBEAT_FAILED'
  /**
   * Two instances use the same ring entry. Fix: give each a unique `instanceId` in `node.ring` (`-ring.instance-id`),
   * or `instance.id` in a `Ring`.
   */
  | 'HEARSAY_RING_ID_IN_USE'
  /**
   * A running instance has another `replicationFactor`, `zoneAwareness` or `heartbeatTimeoutMs` for a ring than this
   * program, so they may disagree on a key's owner or replicas, or on forgetting stopped instances. Fix: share one
   * `defineRing()` between all programs, or finish the deploy that changes the settings.
   */
  | 'HEARSAY_RING_SETTINGS_DIFFER'
  /**
   * A running replica has failed a request for 30 s, while the calls succeeded without it. It lacks those writes, and
   * one more failed replica fails the calls. Fix: see `error`, and the log of `instance`.
   */
  | 'HEARSAY_RING_REPLICA_FAILING'
  /**
   * Two instances chose the same tokens. This one lost the conflict and is generating new tokens. Fix: if it recurs,
   * look for two instances that share a tokens file.
   */
  | 'HEARSAY_RING_TOKENS_TAKEN'
  /**
   * An instance with `handover` could not copy or drop data in the background, and keeps trying. Fix: see `error`,
   * which names the failing hook or the missing instances.
   */
  | 'HEARSAY_RING_MOVE_FAILED'
  /**
   * A join, a leave or a removal in a ring with `handover` has long been waiting for an instance, an address or a hook.
   * Fix: see the message, which names it.
   */
  | 'HEARSAY_RING_WAITING'
  /**
   * Instances that had their data in memory have ended, and were a quorum of the replicas of some keys. The ring goes
   * on without the writes that only they had. Fix: restore those keys, and spread the instances over more machines.
   */
  | 'HEARSAY_RING_DATA_LOST'
  /**
   * For a minute, a ring with `handover` has had fewer copies of each key than before, because instances or a zone have
   * left. Fix: add instances, in the missing zone if the ring has zones.
   */
  | 'HEARSAY_RING_FEW_COPIES'
  /**
   * The file in which an instance with `handover` records what it has copied cannot be parsed. The instance copies its
   * keys again before it serves. Fix: check the disk.
   */
  | 'HEARSAY_RING_RECORD_DAMAGED'
  /**
   * A seed is an alias on this host's loopback interface, as a load balancer's address is with direct server return. It
   * leads to no other member. Fix: list the members' own addresses, or advertise the alias if only this host has it.
   */
  | 'HEARSAY_SEED_ON_LOOPBACK'
  /**
   * A seed on this machine has no port, so it resolves to this member itself and no peer was joined. Fix: use
   * `127.0.0.1:PORT` with the port of another member.
   */
  | 'HEARSAY_SEED_PORT_MISSING'
  /** A seed provider (a function or file) failed. Its previous seeds remain in use. Fix: see `error`. */
  | 'HEARSAY_SEED_PROVIDER_FAILED'
  /**
   * A seed is invalid, rejected the join, stopped sending its state, or has not replied for a minute. Retries continue.
   * Fix: look up the `reason` in docs/troubleshooting.md.
   */
  | 'HEARSAY_SEED_UNREACHABLE'
  /** A listener of Serf events or queries threw. Fix: correct the listener; see `error`. */
  | 'HEARSAY_SERF_LISTENER_FAILED'
  /**
   * The configuration file contains settings for other programs, or refers to unset environment variables. Fix: if one
   * of the settings should take effect, correct its name or set the variables.
   */
  | 'HEARSAY_SETTINGS_IGNORED'
  /**
   * A callback of a sharded state threw, or a method timed out. Fix: correct it; see `error`.
   */
  | 'HEARSAY_SHARDING_CALLBACK_FAILED'
  /**
   * A key of a sharded state was changed in two places, and one copy was discarded. Fix: merge them in `onConflict`, or
   * provide `save`.
   */
  | 'HEARSAY_SHARDING_CONFLICT'
  /**
   * A key of a sharded state has no snapshot and stays on its host, or a handover makes no progress. Fix: see the
   * message.
   */
  | 'HEARSAY_SHARDING_HANDOVER_STUCK'
  /** The saves of a sharded state fail, so its calls reject. Fix: check the database. */
  | 'HEARSAY_SHARDING_SAVES_OVERDUE'
  /**
   * The state of a key could be neither handed over nor saved. Fix: see `error`; provide `save`, and give `leave()`
   * enough time.
   */
  | 'HEARSAY_SHARDING_STATE_LOST'
  /** A host of a sharded state refuses calls. Fix: correct its seeds, or start as many hosts as `minMembers`. */
  | 'HEARSAY_SHARDING_UNAVAILABLE'
  /**
   * A Socket.IO server has missed broadcasts, for example during a long partition. By default its clients are forced to
   * reconnect. Fix: have clients reload their state when they connect. Check the network path to `member`.
   */
  | 'HEARSAY_SOCKET_IO_GAP'
  /**
   * A Socket.IO message was not sent to other servers: it is too large or cannot be encoded, or the node was closed.
   * Fix: keep events below 20 MiB, and call `node.leave()` after the last emit, or after `emitter.flush()`.
   */
  | 'HEARSAY_SOCKET_IO_NOT_SENT'
  /**
   * Some Socket.IO clients cannot be recovered with `connectionStateRecovery`, and get a new session when they
   * reconnect. Fix: raise `maxRecoveryBytes`, or remove cycles from `socket.data`.
   */
  | 'HEARSAY_SOCKET_IO_NO_RECOVERY'
  /**
   * Another Socket.IO server did not receive a message or did not reply. Its clients may have missed a broadcast. Fix:
   * see `error` and that server's log; it may be overloaded.
   */
  | 'HEARSAY_SOCKET_IO_UNREACHED'
  /**
   * This member cannot announce that it runs Socket.IO, so other servers send it nothing. Fix: see `error`.
   */
  | 'HEARSAY_SOCKET_IO_UNSEEN'
  /**
   * The store exceeds the size that peers accept in one encrypted message, so new members cannot receive it. Fix: keep
   * less data in the store.
   */
  | 'HEARSAY_STATE_TOO_LARGE'
  /**
   * `store.snapshot` in `dataDir` was corrupt and has been renamed. Other running members still have the values. Fix:
   * check the disk.
   */
  | 'HEARSAY_STORE_DAMAGED'
  /**
   * A store listener threw. The other listeners are still called. Fix: correct the listener; the stack trace is in the
   * warning's detail.
   */
  | 'HEARSAY_STORE_LISTENER_FAILED'
  /**
   * The store could not be written to `dataDir`. The write is retried. Fix: see `why`; the disk may be full, or the
   * directory read-only.
   */
  | 'HEARSAY_STORE_UNSAVED'
  /**
   * A member is alive, but no connection to it could be opened for a minute, so store changes reach it late. Fix: allow
   * TCP as well as UDP to the addresses in the warning.
   */
  | 'HEARSAY_STREAMS_BLOCKED'
  /**
   * A stream was closed with data that its handler had not read, or was written to after its unused direction had been
   * closed. Fix: make the handler's promise cover all of its reading and writing.
   */
  | 'HEARSAY_STREAM_DATA_DISCARDED'
  /**
   * Two live members cannot connect to each other, or their link drops large packets. A third one relays their messages
   * if it reaches both. Fix: allow TCP and UDP between the two addresses in the warning, in both directions, or correct
   * the MTU if the warning says so.
   */
  | 'HEARSAY_LINK_BROKEN'
  /**
   * A member runs a version of hearsay that cannot connect to this one. The two still gossip, but calls between them
   * fail with `NOT_SUPPORTED`. Fix: upgrade that member.
   */
  | 'HEARSAY_MEMBER_INCOMPATIBLE'
  /**
   * The acknowledgement callback of a Socket.IO broadcast or of `serverSideEmit` threw. Fix: correct the callback; see
   * `error`.
   */
  | 'HEARSAY_SOCKET_IO_CALLBACK_FAILED'
  /**
   * `leave()` ended before any of `peers` had confirmed the store. This member's own writes had been delivered, but
   * data is lost if no other member still has it. Fix: allow `leave()` more time, check the link and the peers' logs,
   * or keep the store in a `dataDir`.
   */
  | 'HEARSAY_STORE_NOT_TRANSFERRED'
  /**
   * An instance's tokens file was corrupt and has been renamed. The instance generates new tokens, and therefore owns
   * different keys. Fix: check the disk.
   */
  | 'HEARSAY_TOKENS_DAMAGED'
  /**
   * The tokens file cannot be written. The write is retried; until it succeeds, a restart may change which keys the
   * instance owns. Fix: see `error`; the disk may be full, or the directory read-only.
   */
  | 'HEARSAY_TOKENS_UNSAVED'
  /**
   * A topic message cannot be decoded, or does not match the schema of a subscription, and was not delivered to it.
   * Fix: use the same definition in the publisher and the subscriber; `problem` lists the issues.
   */
  | 'HEARSAY_TOPIC_MESSAGE_INVALID'
  /**
   * A value was rejected because its timestamp is more than an hour in the future, or ten minutes for a ring with the
   * `tcp` transport. Fix: synchronize the clock of the `writer` or of this machine.
   */
  | 'HEARSAY_VALUE_FROM_FUTURE'
  /**
   * A peer sent a value that this member cannot merge; `reason` says why. Fix: for `unknown-codec`, declare the type in
   * `values` of `createNode`, or `types` of a `KvStore`. For `type-mismatch`, use one type per key. Otherwise see
   * `error`.
   */
  | 'HEARSAY_VALUE_REFUSED'
  /**
   * The watcher of a defined key skipped a value that fails the key's schema or has another value type. Fix: correct
   * the writer, then overwrite or delete the key; `error` lists the issues.
   */
  | 'HEARSAY_VALUE_SKIPPED'
  /**
   * A method of an application-defined value type threw. The value is unchanged in memory. If `encode` threw, its
   * latest changes are not saved. Fix: correct the type; the stack trace is in the warning's detail.
   */
  | 'HEARSAY_VALUE_TYPE_FAILED'

/** Warnings that report a loss of data or messages. Each one is a new event, even if it reads like an earlier one. */
export const lossCodes: ReadonlySet<WarningCode> = new Set<WarningCode>([
  'HEARSAY_DATA_DIR_TAKEN',
  'HEARSAY_DELETION_LOG_DAMAGED',
  'HEARSAY_LEASE_TICK_INTERRUPTED',
  'HEARSAY_LEAVE_CUT_SHORT',
  'HEARSAY_MESSAGES_LOST',
  'HEARSAY_MESSAGES_UNACKNOWLEDGED',
  'HEARSAY_MESSAGES_UNDELIVERED',
  'HEARSAY_RING_STORE_KEY_DELETED',
  'HEARSAY_SAVED_VALUE_WITHHELD',
  'HEARSAY_SHARDING_CONFLICT',
  'HEARSAY_SHARDING_SAVES_OVERDUE',
  'HEARSAY_SHARDING_STATE_LOST',
  'HEARSAY_SOCKET_IO_GAP',
  'HEARSAY_SOCKET_IO_NOT_SENT',
  'HEARSAY_SOCKET_IO_UNREACHED',
  'HEARSAY_STORE_DAMAGED',
  'HEARSAY_STORE_NOT_TRANSFERRED',
  'HEARSAY_STREAM_DATA_DISCARDED',
  'HEARSAY_STORE_UNSAVED',
  'HEARSAY_TOKENS_DAMAGED',
  'HEARSAY_TOPIC_MESSAGE_INVALID',
  'HEARSAY_TYPE_CONFLICT',
])

/** The problems whose messages name only members and addresses. Others can name a key, a topic or a file. */
export const networkProblemCodes: ReadonlySet<WarningCode> = new Set<WarningCode>([
  'HEARSAY_CLOCK_SKEW',
  'HEARSAY_LINK_BROKEN',
  'HEARSAY_MEMBER_ISOLATED',
  'HEARSAY_MEMBER_UNREACHABLE',
  'HEARSAY_NAME_IN_USE',
  'HEARSAY_REJOIN_DECLINED',
])
