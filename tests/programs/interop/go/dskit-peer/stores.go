package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/grafana/dskit/flagext"
	"github.com/grafana/dskit/kv"
	"github.com/grafana/dskit/kv/codec"
	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/ring"
	"github.com/grafana/dskit/services"
	"github.com/prometheus/client_golang/prometheus"
	"hearsay.test/lines"
)

// storeRequest is one command for a peer whose rings are in the store that its flags select.
type storeRequest struct {
	Command   string   `json:"command"`
	Key       string   `json:"key"`
	Instance  string   `json:"instance"`
	Partition int32    `json:"partition"`
	Count     int      `json:"count"`
	PeriodMs  int      `json:"periodMs"`
	Port      int      `json:"port"`
	Store     string   `json:"store"`
	Mirror    *bool    `json:"mirror"`
	Files     []string `json:"files"`
}

type storePeer struct {
	config     kv.Config
	logger     log.Logger
	switches   []chan kv.MultiRuntimeConfig
	lifecycler *ring.Lifecycler
	readers    sync.Map
	// The fewest healthy instances that the ring client has seen since it was last asked.
	fewestHealthy atomic.Int64
}

// serveStores takes Mimir's flags -ingester.ring.store and so on.
func serveStores(args []string) {
	voice := lines.NewVoice()
	p := &storePeer{logger: log.NewLogfmtLogger(voice)}
	var gossipConfig memberlist.KVConfig
	flags := flag.NewFlagSet("dskit-peer stores", flag.ExitOnError)
	gossipConfig.RegisterFlags(flags)
	p.config.RegisterFlagsWithPrefix("ingester.ring.", "collectors/", flags)
	if err := flags.Parse(args); err != nil {
		os.Exit(2)
	}
	gossipConfig.TCPTransport.BindAddrs, gossipConfig.TCPTransport.BindPort = flagext.StringSlice{"127.0.0.1"}, 0
	gossipConfig.Codecs = codecs(false)
	gossip := memberlist.NewKV(gossipConfig, p.logger, newDNSProvider(p.logger), prometheus.NewRegistry())
	if err := services.StartAndAwaitRunning(context.Background(), gossip); err != nil {
		lines.Fail(err)
	}
	p.config.MemberlistKV = func() (*memberlist.KV, error) { return gossip, nil }
	p.config.Multi.ConfigProvider = func() <-chan kv.MultiRuntimeConfig {
		p.switches = append(p.switches, make(chan kv.MultiRuntimeConfig))
		return p.switches[len(p.switches)-1]
	}
	voice.Say(map[string]any{"event": "ready", "address": fmt.Sprintf("127.0.0.1:%d", gossip.GetListeningPort())})
	lines.Serve(voice, func(r storeRequest) (any, error) { return p.do(context.Background(), r) })
}

func (p *storePeer) do(ctx context.Context, r storeRequest) (any, error) {
	switch r.Command {
	case "join":
		return nil, p.join(ctx, r)
	case "leave":
		return nil, services.StopAndAwaitTerminated(ctx, p.lifecycler)
	case "ring":
		value, err := p.get(ctx, r, ring.GetCodec())
		if value == nil {
			return map[string]instance{}, err
		}
		return show(value.(*ring.Desc)), nil
	case "partitions":
		return p.get(ctx, r, ring.GetPartitionRingCodec())
	case "ownPartition":
		return nil, p.ownPartition(ctx, r)
	case "monitor":
		return nil, p.monitor(ctx, r)
	case "fewestHealthy":
		return p.fewestHealthy.Swap(1 << 30), nil
	case "switch":
		for _, each := range p.switches {
			each <- kv.MultiRuntimeConfig{PrimaryStore: r.Store, Mirroring: r.Mirror}
		}
		return nil, nil
	case "runtimeConfig":
		return readRuntimeConfig(ctx, r.Files)
	case "electReplica":
		return nil, p.electReplica(ctx, r)
	case "measure":
		return p.measure(ctx, r)
	}
	return nil, fmt.Errorf("unknown command %s", r.Command)
}

func (p *storePeer) get(ctx context.Context, r storeRequest, valueCodec codec.Codec) (any, error) {
	client, err := p.reader(r.Store, valueCodec)
	if err != nil {
		return nil, err
	}
	return client.Get(ctx, r.Key)
}

// reader returns the shared client for a store and codec. A dskit client cannot be closed, so one client per poll would
// soon exceed Consul's limit of 200 connections per address.
func (p *storePeer) reader(store string, valueCodec codec.Codec) (kv.Client, error) {
	config := p.config
	if store != "" {
		config.Store = store
	}
	key := config.Store + "/" + valueCodec.CodecID()
	if client, ok := p.readers.Load(key); ok {
		return client.(kv.Client), nil
	}
	client, err := kv.NewClient(config, valueCodec, nil, p.logger)
	if err == nil {
		p.readers.Store(key, client)
	}
	return client, err
}

// join starts an ingester's lifecycler and waits until it is ACTIVE.
func (p *storePeer) join(ctx context.Context, r storeRequest) (err error) {
	var config ring.LifecyclerConfig
	flagext.DefaultValues(&config)
	config.RingConfig.KVStore = p.config
	config.ID, config.Addr, config.Port = r.Instance, "127.0.0.1", r.Port
	config.NumTokens, config.HeartbeatPeriod = r.Count, time.Duration(r.PeriodMs)*time.Millisecond
	if p.lifecycler, err = ring.NewLifecycler(config, nil, "ingester", r.Key, false, p.logger, prometheus.NewRegistry()); err != nil {
		return err
	}
	if err := services.StartAndAwaitRunning(ctx, p.lifecycler); err != nil {
		return err
	}
	for p.lifecycler.GetState() != ring.ACTIVE {
		time.Sleep(10 * time.Millisecond)
	}
	return nil
}

// electReplica writes what Mimir's HA tracker keeps for one cluster of a tenant.
func (p *storePeer) electReplica(ctx context.Context, r storeRequest) error {
	client, err := kv.NewClient(p.config, replicaCodec(), nil, p.logger)
	if err != nil {
		return err
	}
	return client.CAS(ctx, r.Key, func(any) (any, bool, error) {
		return &replica{Replica: r.Instance, ReceivedAt: time.Now().UnixMilli()}, true, nil
	})
}

func (p *storePeer) ownPartition(ctx context.Context, r storeRequest) error {
	client, err := kv.NewClient(p.config, ring.GetPartitionRingCodec(), nil, p.logger)
	if err != nil {
		return err
	}
	config := ring.PartitionInstanceLifecyclerConfig{
		PartitionID:              r.Partition,
		InstanceID:               r.Instance,
		WaitOwnersCountOnPending: r.Count,
		PollingInterval:          200 * time.Millisecond,
	}
	return services.StartAndAwaitRunning(ctx, ring.NewPartitionInstanceLifecycler(config, "partitions", r.Key, client, p.logger, prometheus.NewRegistry()))
}

// monitor starts a ring client whose heartbeat timeout is PeriodMs, and counts its healthy instances from then on.
func (p *storePeer) monitor(ctx context.Context, r storeRequest) error {
	config := ring.Config{KVStore: p.config, HeartbeatTimeout: time.Duration(r.PeriodMs) * time.Millisecond, ReplicationFactor: 1}
	client, err := ring.New(config, "monitor", r.Key, p.logger, prometheus.NewRegistry())
	if err != nil {
		return err
	}
	if err := services.StartAndAwaitRunning(ctx, client); err != nil {
		return err
	}
	p.fewestHealthy.Store(1 << 30)
	go func() {
		for range time.Tick(20 * time.Millisecond) {
			healthy, _ := client.GetAllHealthy(ring.Write)
			if count := int64(len(healthy.Instances)); count < p.fewestHealthy.Load() {
				p.fewestHealthy.Store(count)
			}
		}
	}()
	return nil
}

// measure returns the milliseconds from the start of each of Count writes until a second client's watch has the new
// ring.
func (p *storePeer) measure(ctx context.Context, r storeRequest) ([]float64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	writer, err := kv.NewClient(p.config, ring.GetCodec(), nil, p.logger)
	if err != nil {
		return nil, err
	}
	watcher, err := kv.NewClient(p.config, ring.GetCodec(), nil, p.logger)
	if err != nil {
		return nil, err
	}
	type sighting struct {
		address string
		at      time.Time
	}
	seen := make(chan sighting, r.Count+1)
	// An instance that writes to a ring also follows it.
	go writer.WatchKey(ctx, r.Key, func(any) bool { return true })
	go watcher.WatchKey(ctx, r.Key, func(value any) bool {
		seen <- sighting{value.(*ring.Desc).Ingesters[r.Instance].Addr, time.Now()}
		return true
	})
	time.Sleep(200 * time.Millisecond)
	delays := []float64{}
	for index := range r.Count {
		time.Sleep(time.Duration(r.PeriodMs) * time.Millisecond)
		address, started := "host:"+strconv.Itoa(index), time.Now()
		err := writer.CAS(ctx, r.Key, func(in any) (any, bool, error) {
			desc := in.(*ring.Desc)
			entry := desc.Ingesters[r.Instance]
			entry.Addr = address
			desc.Ingesters[r.Instance] = entry
			return desc, true, nil
		})
		if err != nil {
			return nil, err
		}
		last := <-seen
		for last.address != address {
			last = <-seen
		}
		delays = append(delays, float64(last.at.Sub(started).Microseconds())/1000)
	}
	return delays, nil
}
