package main

import (
	"fmt"
	"time"

	"github.com/gogo/protobuf/proto"
	"github.com/grafana/dskit/kv/codec"
	"github.com/grafana/dskit/kv/memberlist"
)

// replica is the value of Mimir's HA tracker, of which dskit itself has no type: the fields and the merge rule are
// written here again; protobuf, codec and store are the real ones.
type replica struct {
	Replica        string `protobuf:"bytes,1,opt,name=replica,proto3" json:"replica"`
	ReceivedAt     int64  `protobuf:"varint,2,opt,name=received_at,proto3" json:"received_at"`
	DeletedAt      int64  `protobuf:"varint,3,opt,name=deleted_at,proto3" json:"deleted_at"`
	ElectedAt      int64  `protobuf:"varint,4,opt,name=elected_at,proto3" json:"elected_at"`
	ElectedChanges int64  `protobuf:"varint,5,opt,name=elected_changes,proto3" json:"elected_changes"`
}

func (r *replica) Reset()         { *r = replica{} }
func (r *replica) String() string { return proto.CompactTextString(r) }
func (*replica) ProtoMessage()    {}

func replicaCodec() codec.Codec {
	return codec.NewProtoCodec("replicaDesc", func() proto.Message { return &replica{} })
}

// isNewer says whether other takes the place of r.
func (r *replica) isNewer(other *replica) bool {
	switch {
	case r.Replica != other.Replica && r.ElectedAt != other.ElectedAt:
		return other.ElectedAt > r.ElectedAt
	case r.ReceivedAt != other.ReceivedAt:
		return other.ReceivedAt > r.ReceivedAt
	default:
		return r.Replica == other.Replica && r.DeletedAt == 0 && other.DeletedAt != 0
	}
}

// Merge implements memberlist.Mergeable.
func (r *replica) Merge(mergeable memberlist.Mergeable, _ bool) (memberlist.Mergeable, error) {
	other, ok := mergeable.(*replica)
	if !ok {
		return nil, fmt.Errorf("a %T is no replica", mergeable)
	}
	if other == nil || !r.isNewer(other) {
		return nil, nil
	}
	*r = *other
	return r.Clone(), nil
}

// MergeContent implements memberlist.Mergeable.
func (r *replica) MergeContent() []string {
	if r.Replica == "" {
		return nil
	}
	return []string{r.String()}
}

// RemoveTombstones implements memberlist.Mergeable: there are none.
func (*replica) RemoveTombstones(time.Time) (total, removed int) { return 0, 0 }

// Clone implements memberlist.Mergeable.
func (r *replica) Clone() memberlist.Mergeable {
	clone := *r
	return &clone
}
