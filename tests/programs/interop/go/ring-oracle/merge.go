package main

import (
	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/ring"
)

type mergeRequest struct {
	// Rings as dskit's codec writes them; each is merged into what came of those before it.
	Rings [][]byte `json:"rings"`
}

type merged struct {
	State []byte `json:"state"`
	// What the last merge changed; nothing when it changed nothing.
	Change []byte `json:"change"`
}

// mergeRings merges rings one after the other, as a store does with what it receives.
func mergeRings(request mergeRequest) (any, error) {
	state := ring.NewDesc()
	var change memberlist.Mergeable
	for _, encoded := range request.Rings {
		incoming, err := decodeRing(encoded)
		if err != nil {
			return nil, err
		}
		if change, err = state.Merge(incoming, false); err != nil {
			return nil, err
		}
	}
	answer := merged{}
	var err error
	if answer.State, err = ring.GetCodec().Encode(state); err != nil {
		return nil, err
	}
	if change != nil {
		answer.Change, err = ring.GetCodec().Encode(change)
	}
	return answer, err
}

func decodeRing(encoded []byte) (*ring.Desc, error) {
	value, err := ring.GetCodec().Decode(encoded)
	if err != nil {
		return nil, err
	}
	return value.(*ring.Desc), nil
}
