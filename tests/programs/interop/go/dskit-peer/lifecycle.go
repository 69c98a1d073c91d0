package main

import (
	"context"
	"fmt"
	"math/rand"
	"net/http"
	"net/http/httptest"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/grafana/dskit/flagext"
	"github.com/grafana/dskit/kv"
	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/ring"
	"github.com/grafana/dskit/services"
	"github.com/prometheus/client_golang/prometheus"
)

// operations are those that are looked up, by the names that the harness uses.
var operations = map[string]ring.Operation{"write": ring.Write, "write-no-extend": ring.WriteNoExtend, "read": ring.Read}

// lookups counts what a ring client was asked, and what it could not answer.
type lookups struct {
	Asked  int      `json:"asked"`
	Failed int      `json:"failed"`
	Errors []string `json:"errors"`
}

// lifecycle holds the lifecyclers of this process, of an instance and of a partition, and its ring client.
type lifecycle struct {
	logger     log.Logger
	lifecycler *ring.Lifecycler
	ring       *ring.Ring
	partition  *ring.PartitionInstanceLifecycler
	mutex      sync.Mutex
	lookups    lookups
}

// takePart starts an ingester's lifecycler: without unregistering, so that a restart finds its entry.
func (p *peer) takePart(ctx context.Context, r request) error {
	var config ring.LifecyclerConfig
	flagext.DefaultValues(&config)
	config.RingConfig.KVStore = kv.Config{Store: "memberlist", StoreConfig: kv.StoreConfig{
		MemberlistKV: func() (*memberlist.KV, error) { return p.kv, nil },
	}}
	config.ID, config.Zone, config.Addr, config.Port = r.Instance, r.Zone, "127.0.0.1", r.Port
	config.NumTokens, config.HeartbeatPeriod, config.UnregisterOnShutdown = r.Count, 2*time.Second, false
	if r.HeartbeatPeriod > 0 {
		config.HeartbeatPeriod = time.Duration(r.HeartbeatPeriod) * time.Second
	}
	lifecycler, err := ring.NewLifecycler(config, nil, "ingester", r.Key, false, p.life.logger, prometheus.NewRegistry())
	if err != nil {
		return err
	}
	p.life.lifecycler = lifecycler
	if err := services.StartAndAwaitRunning(ctx, lifecycler); err != nil {
		return err
	}
	for lifecycler.GetState() != ring.ACTIVE {
		time.Sleep(10 * time.Millisecond)
	}
	return nil
}

// giveUp ends it: the entry stays, LEAVING, or goes.
func (p *peer) giveUp(ctx context.Context, unregister bool) error {
	p.life.lifecycler.SetUnregisterOnShutdown(unregister)
	return services.StopAndAwaitTerminated(ctx, p.life.lifecycler)
}

// watch starts a zone-aware ring client with three replicas, which is asked for random keys from then on.
func (p *peer) watch(ctx context.Context, key string) error {
	config := ring.Config{HeartbeatTimeout: time.Minute, ReplicationFactor: 3, ZoneAwarenessEnabled: true}
	client, err := ring.NewWithStoreClientAndStrategy(config, "watcher", key, p.client, ring.NewDefaultReplicationStrategy(), prometheus.NewRegistry(), p.life.logger)
	if err != nil {
		return err
	}
	p.life.ring = client
	if err := services.StartAndAwaitRunning(ctx, client); err != nil {
		return err
	}
	go func() {
		for range time.Tick(20 * time.Millisecond) {
			for name, operation := range operations {
				_, err := client.Get(rand.Uint32(), operation, nil, nil, nil)
				p.life.count(name, err)
			}
		}
	}()
	return nil
}

func (l *lifecycle) count(name string, err error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.lookups.Asked++
	if err != nil {
		l.lookups.Failed++
		if len(l.lookups.Errors) < 5 {
			l.lookups.Errors = append(l.lookups.Errors, fmt.Sprintf("%s: %v", name, err))
		}
	}
}

// counted gives what was counted, and begins anew.
func (l *lifecycle) counted() lookups {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	counted := l.lookups
	l.lookups = lookups{}
	return counted
}

// pick gives the addresses of each key's replicas, in the order of the ring.
func (p *peer) pick(keys []uint32, operation string) ([][]string, error) {
	picked := make([][]string, 0, len(keys))
	for _, key := range keys {
		set, err := p.life.ring.Get(key, operations[operation], nil, nil, nil)
		if err != nil {
			return nil, err
		}
		picked = append(picked, set.GetAddresses())
	}
	return picked, nil
}

// page is dskit's own page of the ring, as JSON.
func (p *peer) page() string {
	request := httptest.NewRequest(http.MethodGet, "/ring", nil)
	request.Header.Set("Accept", "application/json")
	recorder := httptest.NewRecorder()
	p.life.ring.ServeHTTP(recorder, request)
	return recorder.Body.String()
}
