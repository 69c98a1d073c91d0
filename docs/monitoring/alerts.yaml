# Prometheus alert rules for a gossip cluster. The rules compare members within a job, so give each cluster its own job.
groups:
  - name: hearsay
    rules:
      - alert: GossipClusterSplit
        expr: min by (job) (memberlist_client_cluster_members_count) < count by (job) (memberlist_client_cluster_members_count)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Members of {{ $labels.job }} do not see the same cluster
          description: >-
            For five minutes, some members have seen only {{ $value }} members, although more processes are up. Look for a network partition,
            or a different cluster label or encryption key. The live page of an affected member shows which members it lost, and why.

      - alert: GossipMembersDead
        expr: >-
          max by (job) (max_over_time(memberlist_client_cluster_members_count[1h])) - count by (job) (memberlist_client_cluster_members_count) > 0
          and max by (job) (increase(hearsay_membership_events_total{type="fail"}[1h])) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} members of {{ $labels.job }} are gone, and not all left gracefully"
          description: >-
            Fewer processes are up than the cluster had members in the last hour. The live page's timeline shows who detected the failure, and
            when. Scaling down within an hour of a failure also triggers this alert. It resolves after an hour.

      - alert: GossipMemberOverloaded
        # The score does not fall while there is no other member to probe.
        expr: memberlist_client_cluster_node_health_score > 2 and on (job, instance) memberlist_client_cluster_members_count > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is overloaded"
          description: >-
            Its probes have been failing for ten minutes while other members are healthy. Check its CPU usage and
            hearsay_process_lag_seconds_total.

      - alert: GossipMembersFlap
        expr: sum by (job, instance) (increase(hearsay_refutations_total[15m])) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is suspected repeatedly"
          description: It refuted {{ $value | humanize }} suspicions in 15 minutes. Look for packet loss or process stalls.

      - alert: GossipRefusesPeers
        expr: >-
          sum by (job, instance, reason) (
          rate(hearsay_drops_total{reason=~"label-mismatch|decrypt-failed|not-encrypted|encrypted|transport-not-allowed|transport-tls-failed"}[10m])
          or label_replace(
          rate(hearsay_ignored_messages_total{cause=~"address-not-allowed|source-not-allowed|invalid-versions|versions-disagree|refused-by-application"}[10m]),
          "reason", "$1", "cause", "(.*)")) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} rejects traffic from peers: {{ $labels.reason }}"
          description: >-
            A peer has a different cluster label, encryption key or protocol version, does not use TLS, a TLS certificate was rejected,
            or the sender's address is not allowed.
            hearsay_drops_by_peer_total or the debug log names the host.

      - alert: GossipSlow
        expr: histogram_quantile(0.95, sum by (job, le) (rate(memberlist_propagation_tracker_delay_seconds_bucket[30m]))) > 5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Changes take {{ $value | humanizeDuration }} to reach the members of {{ $labels.job }}
          description: >-
            Look for a member whose hearsay_broadcasts_waiting_bytes is growing. Clock skew also triggers this alert, which needs the
            propagation delay tracker.

      - alert: StoresDisagree
        expr: max by (job) (hearsay_store_disagreements) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} keys differ between members of {{ $labels.job }}"
          description: >-
            Anti-entropy keeps finding the same differences. A member may have a full store, or a key may hold two kinds
            of ring: look for HEARSAY_VALUE_REFUSED in the logs.

      - alert: RingInstancesSilent
        expr: max by (job, name) (ring_members{state="Unhealthy"}) > 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} instances of the ring {{ $labels.name }} are unhealthy"
          description: >-
            Their heartbeats are stale. If they will not return, forget them on the page /rings/{{ $labels.name }}.

      - alert: RingMoveStuck
        expr: >-
          (max by (job, name) (hearsay_ring_move_in_progress) or max by (job, name) (hearsay_ring_instances_waiting) > 0)
          unless sum by (job, name) (rate(hearsay_ring_moved_bytes_total[2m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Instances of the ring {{ $labels.name }} need to move data, and none is copied
          description: >-
            The page /rings/{{ $labels.name }} shows whose turn it is. Start any stopped instances, and look for
            HEARSAY_RING_WAITING and HEARSAY_RING_MOVE_FAILED in the logs.

      - alert: RingInstancesUnavailable
        expr: max by (job, name) (hearsay_ring_instances_unavailable) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} instances of the ring {{ $labels.name }} are stopped or lack their data"
          description: >-
            Some keys have lacked a replica for 15 minutes. The page /rings/{{ $labels.name }} names the instances. Restart them, or
            forget those that will not return. A rollout that takes longer also triggers this alert.

      - alert: RingCopiesTooFew
        expr: max by (job, name) (hearsay_ring_copies_missing) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Each key of the ring {{ $labels.name }} has lost {{ $value }} of its copies
          description: >-
            Instances or a zone left 15 minutes ago, and were not replaced. Add instances, in the missing zone if the
            ring has zones.

      - alert: RingReplicasBehind
        expr: >-
          max by (job, name) (hearsay_ring_instances_behind) > 0
          unless sum by (job, name) (increase(hearsay_ring_repairs_total[5m])) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Replicas of the ring {{ $labels.name }} have missed writes, and are not catching up
          description: >-
            No repair has finished for 30 minutes. The page /rings/{{ $labels.name }} names the instances. Check their
            logs, and their read and write hooks.
