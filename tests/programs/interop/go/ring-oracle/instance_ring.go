package main

import (
	"context"
	"fmt"
	"time"

	"github.com/go-kit/log"
	"github.com/grafana/dskit/kv"
	"github.com/grafana/dskit/ring"
	"github.com/grafana/dskit/services"
)

type instanceRingRequest struct {
	// As dskit's codec writes it.
	Ring      []byte         `json:"ring"`
	Options   ringOptions    `json:"options"`
	Questions []ringQuestion `json:"questions"`
}

type ringOptions struct {
	ReplicationFactor  int      `json:"replicationFactor"`
	ZoneAwareness      bool     `json:"zoneAwareness"`
	HeartbeatTimeoutMs int64    `json:"heartbeatTimeoutMs"`
	ExcludedZones      []string `json:"excludedZones"`
	IgnoreUnhealthy    bool     `json:"ignoreUnhealthy"`
}

type ringQuestion struct {
	Ask               string         `json:"ask"`
	Key               uint32         `json:"key"`
	Operation         ring.Operation `json:"operation"`
	ReplicationFactor int            `json:"replicationFactor"`
	Instance          string         `json:"instance"`
	Identifier        string         `json:"identifier"`
	Size              int            `json:"size"`
	// 0: without look-back.
	LookbackMs int64    `json:"lookbackMs"`
	NowMs      int64    `json:"nowMs"`
	Among      []string `json:"among"`
	// What to ask the shard or the subring, rather than who is in it.
	Within []ringQuestion `json:"within"`
}

// replicationSet is a set with its error bounds, or why there is none.
type replicationSet struct {
	Instances           []string `json:"instances,omitempty"`
	MaxErrors           int      `json:"maxErrors"`
	MaxUnavailableZones int      `json:"maxUnavailableZones"`
	ZoneAware           bool     `json:"zoneAware"`
	Error               string   `json:"error,omitempty"`
}

// askInstanceRing answers several questions about one ring, in their order.
func askInstanceRing(request instanceRingRequest) (any, error) {
	r, err := startRing(request.Ring, request.Options)
	if err != nil {
		return nil, err
	}
	defer services.StopAndAwaitTerminated(context.Background(), r)
	return answers(r, request.Questions)
}

func (q ringQuestion) answer(r ring.ReadRing) (any, error) {
	switch q.Ask {
	case "get":
		return shown(r.GetWithOptions(q.Key, q.Operation, ring.WithReplicationFactor(q.ReplicationFactor))), nil
	case "all-healthy":
		return shown(r.GetAllHealthy(q.Operation)), nil
	case "replication-set":
		return shown(r.GetReplicationSetForOperation(q.Operation)), nil
	case "subring":
		return answers(r.GetSubringForOperationStates(q.Operation), q.Within)
	case "shard":
		if q.LookbackMs == 0 {
			return answers(r.ShuffleShard(q.Identifier, q.Size), q.Within)
		}
		lookback := time.Duration(q.LookbackMs) * time.Millisecond
		return answers(r.ShuffleShardWithLookback(q.Identifier, q.Size, lookback, time.UnixMilli(q.NowMs)), q.Within)
	case "token-ranges":
		ranges, err := r.GetTokenRangesForInstance(q.Instance)
		if err != nil {
			return map[string]string{"error": err.Error()}, nil
		}
		return map[string]ring.TokenRanges{"ranges": ranges}, nil
	case "members":
		members := []string{}
		for _, id := range q.Among {
			if r.HasInstance(id) {
				members = append(members, id)
			}
		}
		return members, nil
	case "counts":
		return countsOf(r), nil
	}
	return nil, fmt.Errorf("unknown question %q", q.Ask)
}

func answers(r ring.ReadRing, questions []ringQuestion) (any, error) {
	all := make([]any, len(questions))
	for index, question := range questions {
		var err error
		if all[index], err = question.answer(r); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// countsOf tells instances, those with tokens and those that are writable besides: of the ring, and of each of its
// zones.
func countsOf(r ring.ReadRing) map[string][3]int {
	counts := map[string][3]int{
		"*": {r.InstancesCount(), r.InstancesWithTokensCount(), r.WritableInstancesWithTokensCount()},
	}
	for _, zone := range r.Zones() {
		counts["zone "+zone] = [3]int{
			r.InstancesInZoneCount(zone), r.InstancesWithTokensInZoneCount(zone), r.WritableInstancesWithTokensInZoneCount(zone),
		}
	}
	return counts
}

func shown(set ring.ReplicationSet, err error) replicationSet {
	if err != nil {
		return replicationSet{Error: err.Error()}
	}
	answer := replicationSet{
		MaxErrors:           set.MaxErrors,
		MaxUnavailableZones: set.MaxUnavailableZones,
		ZoneAware:           set.ZoneAwarenessEnabled,
	}
	for _, instance := range set.Instances {
		answer.Instances = append(answer.Instances, instance.Id)
	}
	return answer
}

// startRing makes a ring client whose store holds one value, merged as a store merges what it first hears.
func startRing(encoded []byte, options ringOptions) (*ring.Ring, error) {
	incoming, err := decodeRing(encoded)
	if err != nil {
		return nil, err
	}
	desc := ring.NewDesc()
	if _, err := desc.Merge(incoming, false); err != nil {
		return nil, err
	}
	desc.RemoveTombstones(time.Time{})
	strategy := ring.NewDefaultReplicationStrategy()
	if options.IgnoreUnhealthy {
		strategy = ring.NewIgnoreUnhealthyInstancesReplicationStrategy()
	}
	config := ring.Config{
		HeartbeatTimeout:     time.Duration(options.HeartbeatTimeoutMs) * time.Millisecond,
		ReplicationFactor:    options.ReplicationFactor,
		ZoneAwarenessEnabled: options.ZoneAwareness,
		ExcludedZones:        options.ExcludedZones,
	}
	r, err := ring.NewWithStoreClientAndStrategy(config, "oracle", "ring", heldValue{desc: desc}, strategy, nil, log.NewNopLogger())
	if err != nil {
		return nil, err
	}
	return r, services.StartAndAwaitRunning(context.Background(), r)
}

// heldValue is a store with one value that never changes.
type heldValue struct {
	kv.Client
	desc *ring.Desc
}

func (h heldValue) Get(context.Context, string) (any, error) { return h.desc, nil }

func (h heldValue) WatchKey(ctx context.Context, _ string, _ func(any) bool) { <-ctx.Done() }
