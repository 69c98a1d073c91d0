// Rings of instances: made anew, asked for keys, and for shards.
package ring

import (
	"encoding/json"
	"fmt"
	"runtime"
	"sort"
	"strings"
	"time"

	"github.com/go-kit/log"
	"github.com/prometheus/client_golang/prometheus"
)

func init() {
	operations["ring-update"] = onInstances((*benchInstances).update)
	operations["ring-get"] = onInstances((*benchInstances).getEach)
	operations["ring-replicas"] = onInstances((*benchInstances).listReplicas)
	operations["ring-memory"] = measureMemory
	operations["ring-search"] = onInstances((*benchInstances).searchEach)
	operations["ring-shard"] = onInstances((*benchInstances).shard)
}

// benchInstances is what is worked on: versions of a ring, which take turns, keys, and whose shards are asked for.
type benchInstances struct {
	ring     *Ring
	versions []*Desc
	keys     []uint32
	settings struct {
		ReplicationFactor int
		ZoneAwareness     bool
		IgnoreUnhealthy   bool
		Size              int
		Tenants           int
		IsCached          bool
		IsLookedUp        bool
	}
	tenants []string
	turn    int
	// What was found last: replicas, or whatever else.
	last     ReplicationSet
	found    []string
	bufDescs []InstanceDesc
	bufHosts []string
	bufZones []string
}

// onInstances makes a task: settings, keys, then the versions of the ring.
func onInstances(work func(*benchInstances) error) func([]byte) (*task, error) {
	return func(input []byte) (*task, error) {
		parts := benchParts(input)
		on := &benchInstances{keys: numbersOf(parts[1])}
		if err := json.Unmarshal(parts[0], &on.settings); err != nil {
			return nil, err
		}
		for _, encoded := range parts[2:] {
			decoded, err := GetCodec().Decode(encoded)
			if err != nil {
				return nil, err
			}
			on.versions = append(on.versions, sharingTokens(decoded.(*Desc), on.versions))
		}
		for index := 0; index < on.settings.Tenants; index++ {
			on.tenants = append(on.tenants, fmt.Sprintf("tenant-%d", index))
		}
		if err := on.start(); err != nil {
			return nil, err
		}
		return &task{
			work:   func() ([]byte, error) { return nil, work(on) },
			result: on.shown,
		}, nil
	}
}

func (b *benchInstances) shown() []byte {
	found := b.found
	for index := range b.last.Instances {
		found = append(found, b.last.Instances[index].Id)
	}
	return []byte(strings.Join(found, ","))
}

// sharingTokens has equal lists share their storage, as in the benchmark of dskit: they are then compared by their
// address.
func sharingTokens(desc *Desc, before []*Desc) *Desc {
	if len(before) == 0 {
		return desc
	}
	for id, instance := range desc.Ingesters {
		if known, ok := before[0].Ingesters[id]; ok && Tokens(known.Tokens).Equals(instance.Tokens) {
			instance.Tokens = known.Tokens
			desc.Ingesters[id] = instance
		}
	}
	return desc
}

func (b *benchInstances) start() error {
	config := Config{
		HeartbeatTimeout:     100 * 365 * 24 * time.Hour,
		ReplicationFactor:    b.settings.ReplicationFactor,
		ZoneAwarenessEnabled: b.settings.ZoneAwareness,
		SubringCacheDisabled: !b.settings.IsCached,
	}
	strategy := NewDefaultReplicationStrategy()
	if b.settings.IgnoreUnhealthy {
		strategy = NewIgnoreUnhealthyInstancesReplicationStrategy()
	}
	var err error
	b.ring, err = NewWithStoreClientAndStrategy(config, "bench", "ring", nil, strategy, prometheus.NewRegistry(), log.NewNopLogger())
	if err != nil {
		return err
	}
	b.ring.updateRingState(b.versions[0])
	b.bufDescs, b.bufHosts, b.bufZones = MakeBuffersForGet()
	return nil
}

// update takes in the next version, and looks one key up.
func (b *benchInstances) update() error {
	b.turn++
	b.ring.updateRingState(b.versions[b.turn%len(b.versions)])
	return b.get(b.ring, b.keys[0])
}

func (b *benchInstances) getEach() error {
	for _, key := range b.keys {
		if err := b.get(b.ring, key); err != nil {
			return err
		}
	}
	return nil
}

// listReplicas records the replicas of every key, not only those of the last one.
func (b *benchInstances) listReplicas() error {
	b.found = nil
	for _, key := range b.keys {
		set, err := b.ring.Get(key, Write, b.bufDescs, b.bufHosts, b.bufZones)
		if err != nil {
			return err
		}
		for index := range set.Instances {
			b.found = append(b.found, set.Instances[index].Id)
		}
	}
	return nil
}

// measureMemory answers with the live bytes of a decoded ring in which the keys have been looked up.
func measureMemory(input []byte) (*task, error) {
	return &task{work: func() ([]byte, error) {
		before := liveBytes()
		lookups, err := operations["ring-get"](input)
		if err != nil {
			return nil, err
		}
		_, err = lookups.work()
		after := liveBytes()
		runtime.KeepAlive(lookups)
		return []byte(fmt.Sprint(after - before)), err
	}}, nil
}

func liveBytes() int64 {
	var stats runtime.MemStats
	// The second collection empties the pools.
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func (b *benchInstances) get(ring ReadRing, key uint32) error {
	var err error
	b.last, err = ring.Get(key, Write, b.bufDescs, b.bufHosts, b.bufZones)
	return err
}

func (b *benchInstances) searchEach() error {
	at := 0
	for _, key := range b.keys {
		at = searchToken(b.ring.ringTokens, key)
	}
	b.found = []string{fmt.Sprint(at)}
	return nil
}

// shard asks for that of the next tenant, and then, if wanted, for a key in it.
func (b *benchInstances) shard() error {
	b.turn++
	shard := b.ring.ShuffleShard(b.tenants[b.turn%len(b.tenants)], b.settings.Size)
	if b.settings.IsLookedUp {
		return b.get(shard, b.keys[0])
	}
	if b.turn == 1 {
		for id := range shard.(*Ring).ringDesc.Ingesters {
			b.found = append(b.found, id)
		}
		sort.Strings(b.found)
	}
	return nil
}
