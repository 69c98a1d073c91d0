package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/grafana/dskit/kv/memberlist"
	"github.com/hashicorp/go-msgpack/v2/codec"
)

// written is one value of a lastWriterMap: when, by whom, and what, as MessagePack; nil where it was removed.
type written struct {
	_struct bool `codec:",toarray"`
	Name    string
	At      int64
	Writer  string
	Value   []byte
}

// lastWriterMap is hearsay.lastWriterMap for a Go application: the type is written here, the store is the real one.
type lastWriterMap map[string]written

type lastWriterMapCodec struct{}

var handle = &codec.MsgpackHandle{BasicHandle: codec.BasicHandle{DecodeOptions: codec.DecodeOptions{RawToString: true}}, WriteExt: true}

// CodecID implements codec.Codec.
func (lastWriterMapCodec) CodecID() string { return "hearsay.lastWriterMap" }

// Decode implements codec.Codec.
func (lastWriterMapCodec) Decode(data []byte) (any, error) {
	var rows []written
	if err := codec.NewDecoderBytes(data, handle).Decode(&rows); err != nil {
		return nil, err
	}
	found := lastWriterMap{}
	for _, row := range rows {
		found[row.Name] = row
	}
	return found, nil
}

// Encode implements codec.Codec.
func (lastWriterMapCodec) Encode(value any) ([]byte, error) {
	rows := []written{}
	for _, row := range value.(lastWriterMap) {
		rows = append(rows, row)
	}
	var data []byte
	err := codec.NewEncoderBytes(&data, handle).Encode(rows)
	return data, err
}

// Merge implements memberlist.Mergeable. Nobody removes anything here.
func (m lastWriterMap) Merge(mergeable memberlist.Mergeable, _ bool) (memberlist.Mergeable, error) {
	other, ok := mergeable.(lastWriterMap)
	if !ok {
		return nil, fmt.Errorf("a %T is no map", mergeable)
	}
	change := lastWriterMap{}
	for name, theirs := range other {
		ours, known := m[name]
		if !known || theirs.At > ours.At || (theirs.At == ours.At && bytes.Compare(theirs.Value, ours.Value) > 0) {
			m[name], change[name] = theirs, theirs
		}
	}
	if len(change) == 0 {
		return nil, nil
	}
	return change, nil
}

// MergeContent implements memberlist.Mergeable.
func (m lastWriterMap) MergeContent() []string {
	names := []string{}
	for name := range m {
		names = append(names, name)
	}
	return names
}

// RemoveTombstones implements memberlist.Mergeable.
func (m lastWriterMap) RemoveTombstones(limit time.Time) (total, removed int) {
	for name, entry := range m {
		switch {
		case entry.Value != nil:
		case limit.IsZero() || time.UnixMilli(entry.At).Before(limit):
			delete(m, name)
			removed++
		default:
			total++
		}
	}
	return total, removed
}

// Clone implements memberlist.Mergeable.
func (m lastWriterMap) Clone() memberlist.Mergeable {
	clone := lastWriterMap{}
	for name, entry := range m {
		clone[name] = entry
	}
	return clone
}

// MarshalJSON shows values that are text.
func (m lastWriterMap) MarshalJSON() ([]byte, error) {
	shown := map[string]string{}
	for name, entry := range m {
		var text string
		if err := codec.NewDecoderBytes(entry.Value, handle).Decode(&text); err != nil {
			return nil, err
		}
		shown[name] = text
	}
	return json.Marshal(shown)
}

// setText writes a text under a name.
func (p *peer) setText(ctx context.Context, key, name, text string) error {
	var value []byte
	if err := codec.NewEncoderBytes(&value, handle).Encode(text); err != nil {
		return err
	}
	return p.kv.CAS(ctx, key, lastWriterMapCodec{}, func(in any) (any, bool, error) {
		found, _ := in.(lastWriterMap)
		if found == nil {
			found = lastWriterMap{}
		}
		found[name] = written{Name: name, At: time.Now().UnixMilli(), Writer: "go", Value: value}
		return found, true, nil
	})
}
