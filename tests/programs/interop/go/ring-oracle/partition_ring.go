package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/grafana/dskit/ring"
)

type partitionRingRequest struct {
	// As dskit's codec writes them.
	Partitions []byte              `json:"partitions"`
	Instances  []byte              `json:"instances"`
	Questions  []partitionQuestion `json:"questions"`
}

type partitionQuestion struct {
	Ask        string         `json:"ask"`
	Keys       []uint32       `json:"keys"`
	Partition  int32          `json:"partition"`
	Operation  ring.Operation `json:"operation"`
	Identifier string         `json:"identifier"`
	Size       int            `json:"size"`
	// 0: without look-back.
	LookbackMs int64 `json:"lookbackMs"`
	NowMs      int64 `json:"nowMs"`
}

// Heartbeats are near the beginning of time, or far from it.
const neverTooOld = 100 * 365 * 24 * time.Hour

// askPartitionRing answers several questions about one partition ring, in their order.
func askPartitionRing(request partitionRingRequest) (any, error) {
	partitions, err := decodePartitions(request.Partitions)
	if err != nil {
		return nil, err
	}
	partitions.RemoveTombstones(time.Time{})
	instances, err := decodeRing(request.Instances)
	if err != nil {
		return nil, err
	}
	r, err := ring.NewPartitionRing(*partitions)
	if err != nil {
		return nil, err
	}
	answers := make([]any, len(request.Questions))
	for index, question := range request.Questions {
		answer, err := question.answer(r, knownInstances{instances})
		if err != nil {
			answer = map[string]string{"error": err.Error()}
		}
		answers[index] = answer
	}
	return answers, nil
}

func (q partitionQuestion) answer(r *ring.PartitionRing, instances knownInstances) (any, error) {
	switch q.Ask {
	case "keys":
		return ring.NewActivePartitionBatchRing(r).GetKeysByPartition(context.Background(), q.Keys)
	case "shard":
		shard, err := q.shard(r)
		if err != nil {
			return nil, err
		}
		return slices.Sorted(slices.Values(shard.PartitionIDs())), nil
	case "shard-size":
		return r.ShuffleShardSize(q.Size), nil
	case "ranges":
		ranges, err := r.GetTokenRangesForPartition(q.Partition)
		return []uint32(ranges), err
	case "replicas":
		return allReplicas(ring.NewPartitionInstanceRing(heldPartitions{r}, instances, neverTooOld), q.Operation)
	case "replicas-of-shared":
		shared := ring.NewMultiPartitionInstanceRing(heldPartitions{r}, instances, neverTooOld)
		set, err := shared.GetReplicationSetForPartitionAndOperation(q.Partition, q.Operation)
		if err != nil {
			return nil, err
		}
		return shown(set, nil), nil
	}
	return nil, fmt.Errorf("unknown question %q", q.Ask)
}

func (q partitionQuestion) shard(r *ring.PartitionRing) (*ring.PartitionRing, error) {
	if q.LookbackMs == 0 {
		return r.ShuffleShard(q.Identifier, q.Size)
	}
	return r.ShuffleShardWithLookback(q.Identifier, q.Size, time.Duration(q.LookbackMs)*time.Millisecond, time.UnixMilli(q.NowMs))
}

func allReplicas(r *ring.PartitionInstanceRing, operation ring.Operation) (any, error) {
	sets, err := r.GetReplicationSetsForOperation(operation)
	if err != nil {
		return nil, err
	}
	all := make([]replicationSet, len(sets))
	for index, set := range sets {
		all[index] = shown(set, nil)
	}
	return all, nil
}

// heldPartitions is a partition ring that never changes.
type heldPartitions struct{ ring *ring.PartitionRing }

func (h heldPartitions) PartitionRing() *ring.PartitionRing { return h.ring }

// knownInstances are those of one value.
type knownInstances struct{ desc *ring.Desc }

func (k knownInstances) GetInstance(id string) (ring.InstanceDesc, error) {
	instance, known := k.desc.Ingesters[id]
	if !known {
		return ring.InstanceDesc{}, ring.ErrInstanceNotFound
	}
	instance.Id = id
	return instance, nil
}

func (k knownInstances) InstancesCount() int { return len(k.desc.Ingesters) }

// mergePartitionRings merges rings one after the other, as a store does with what it receives.
func mergePartitionRings(request mergeRequest) (any, error) {
	state := ring.NewPartitionRingDesc()
	answer := merged{}
	for _, encoded := range request.Rings {
		incoming, err := decodePartitions(encoded)
		if err != nil {
			return nil, err
		}
		change, err := state.Merge(incoming, false)
		if err != nil {
			return nil, err
		}
		answer.Change = nil
		if change != nil {
			if answer.Change, err = ring.GetPartitionRingCodec().Encode(change); err != nil {
				return nil, err
			}
		}
	}
	var err error
	answer.State, err = ring.GetPartitionRingCodec().Encode(state)
	return answer, err
}

func decodePartitions(encoded []byte) (*ring.PartitionRingDesc, error) {
	value, err := ring.GetPartitionRingCodec().Decode(encoded)
	if err != nil {
		return nil, err
	}
	return value.(*ring.PartitionRingDesc), nil
}
