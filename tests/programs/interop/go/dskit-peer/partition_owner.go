package main

import (
	"context"
	"time"

	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/ring"
	"github.com/grafana/dskit/services"
	"github.com/prometheus/client_golang/prometheus"
)

// ownPartition starts dskit's lifecycler of a partition: it waits for count owners, and is quick in everything.
func (p *peer) ownPartition(ctx context.Context, r request) error {
	client, err := memberlist.NewClient(p.kv, ring.GetPartitionRingCodec())
	if err != nil {
		return err
	}
	config := ring.PartitionInstanceLifecyclerConfig{
		PartitionID:                          *r.Edit.Partition,
		InstanceID:                           r.Instance,
		WaitOwnersCountOnPending:             r.Count,
		WaitOwnersDurationOnPending:          time.Second,
		DeleteInactivePartitionAfterDuration: time.Second,
		PollingInterval:                      200 * time.Millisecond,
	}
	p.life.partition = ring.NewPartitionInstanceLifecycler(config, "partitions", r.Key, client, p.life.logger, prometheus.NewRegistry())
	p.life.partition.SetRemoveOwnerOnShutdown(true)
	return services.StartAndAwaitRunning(ctx, p.life.partition)
}

// disownPartition ends it; the owner is removed.
func (p *peer) disownPartition(ctx context.Context) error {
	return services.StopAndAwaitTerminated(ctx, p.life.partition)
}
