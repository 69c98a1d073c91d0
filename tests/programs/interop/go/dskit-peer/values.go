package main

import (
	"context"
	"fmt"
	"time"

	"github.com/grafana/dskit/kv/codec"
	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/ring"
)

// codecs are those that Mimir registers, and one of hearsay's if the application has it.
func codecs(hasMaps bool) []codec.Codec {
	known := []codec.Codec{ring.GetCodec(), ring.GetPartitionRingCodec(), replicaCodec(), usageCodec{}}
	if hasMaps {
		known = append(known, lastWriterMapCodec{})
	}
	return known
}

// usageCodec has the id under which the servers gossip the seed of their usage reports. Its content is arbitrary.
type usageCodec struct{ lastWriterMapCodec }

// CodecID implements codec.Codec.
func (usageCodec) CodecID() string { return "usagestats.jsonCodec" }

func (p *peer) setUsageSeed(ctx context.Context, key string) error {
	return p.kv.CAS(ctx, key, usageCodec{}, func(any) (any, bool, error) {
		return lastWriterMap{"seed": {Name: "seed", At: time.Now().UnixMilli(), Value: []byte{1}}}, true, nil
	})
}

// edit is a change of a value that is no hash ring.
type edit struct {
	// Of partition rings: what happens to which partition and which owner.
	Partition *int32 `json:"partition"`
	State     string `json:"state"`
	Remove    bool   `json:"remove"`
	Owner     string `json:"owner"`
	Locked    *bool  `json:"locked"`
	// Of an HA tracker's key: the new value.
	Replica *replica `json:"replica"`
}

func (p *peer) codecOf(id string) (codec.Codec, error) {
	for _, known := range append(codecs(true), memberlist.GetPropagationDelayTrackerCodec()) {
		if known.CodecID() == id {
			return known, nil
		}
	}
	return nil, fmt.Errorf("no codec %s", id)
}

// value is what a reader gets: without tombstones.
func (p *peer) value(key, codecID string) (any, error) {
	known, err := p.codecOf(codecID)
	if err != nil {
		return nil, err
	}
	return p.kv.Get(key, known)
}

func (p *peer) editPartitions(ctx context.Context, key string, e edit) error {
	return p.kv.CAS(ctx, key, ring.GetPartitionRingCodec(), func(in any) (any, bool, error) {
		desc, ok := in.(*ring.PartitionRingDesc)
		if !ok || desc == nil {
			desc = ring.NewPartitionRingDesc()
		}
		return desc, true, applyEdit(desc, e, time.Now())
	})
}

func applyEdit(desc *ring.PartitionRingDesc, e edit, now time.Time) error {
	state := ring.PartitionState(ring.PartitionState_value["Partition"+e.State])
	switch {
	case e.Owner != "" && e.Remove:
		desc.RemoveOwner(e.Owner)
	case e.Owner != "":
		desc.AddOrUpdateOwner(e.Owner, ring.OwnerActive, *e.Partition, now)
	case e.Partition == nil:
		return fmt.Errorf("neither a partition nor an owner")
	case e.Remove:
		desc.RemovePartition(*e.Partition)
	case e.Locked != nil:
		desc.UpdatePartitionStateChangeLock(*e.Partition, *e.Locked, now)
	case !desc.HasPartition(*e.Partition):
		desc.AddPartition(*e.Partition, state, now)
	default:
		_, err := desc.UpdatePartitionState(*e.Partition, state, now)
		return err
	}
	return nil
}

func (p *peer) setReplica(ctx context.Context, key string, next *replica) error {
	return p.kv.CAS(ctx, key, replicaCodec(), func(any) (any, bool, error) {
		return next.Clone(), true, nil
	})
}
