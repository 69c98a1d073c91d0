package main

// The dskit side of the propagation benchmark. It answers the same lines as tests/bench/src/propagation/member.ts,
// which describes them.

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/grafana/dskit/flagext"
	"github.com/grafana/dskit/kv/codec"
	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/ring"
	"github.com/grafana/dskit/services"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sys/unix"
	"hearsay.test/lines"
)

const benchRingKey = "collectors/ring"

// plannedWrite registers an instance, or is a heartbeat of that instance if it has no tokens.
type plannedWrite struct {
	Instance string   `json:"instance"`
	DueMs    float64  `json:"dueMs"`
	Tokens   []uint32 `json:"tokens"`
}

// completedWrite identifies a change by the instance and the timestamp of its ring entry.
type completedWrite struct {
	Instance  string  `json:"instance"`
	Timestamp int64   `json:"timestamp"`
	DueMs     float64 `json:"dueMs"`
	StartedMs float64 `json:"startedMs"`
}

// sighting is the moment at which the watcher first saw an entry with this timestamp.
type sighting struct {
	timestamp int64
	atMs      float64
}

type benchRequest struct {
	Names      []string         `json:"names"`
	Seed       string           `json:"seed"`
	Plan       []plannedWrite   `json:"plan"`
	Writes     []completedWrite `json:"writes"`
	DeadlineMs float64          `json:"deadlineMs"`
	Tuning     *benchTuning     `json:"tuning"`
}

// benchTuning overrides dskit's defaults. It has the shape of hearsay's option.
type benchTuning struct {
	Gossip   struct{ IntervalMs, Nodes int }
	PushPull struct{ IntervalMs int }
}

type benchMember struct {
	peer
	mutex     sync.Mutex
	sightings map[string][]sighting
	changed   chan struct{}
	written   chan []completedWrite
}

// servePropagation answers one line at a time, and ends the process when standard input ends.
func servePropagation(config memberlist.KVConfig) {
	m := &benchMember{
		peer:      peer{registry: prometheus.NewRegistry()},
		sightings: map[string][]sighting{},
		changed:   make(chan struct{}, 1),
		written:   make(chan []completedWrite, 1),
	}
	input := make(chan string, 1)
	go func() {
		scanner := bufio.NewScanner(os.Stdin)
		scanner.Buffer(nil, lines.MaxLineBytes)
		for scanner.Scan() {
			input <- scanner.Text()
		}
		os.Exit(0)
	}()
	output := json.NewEncoder(os.Stdout)
	for line := range input {
		command, body, _ := strings.Cut(line, " ")
		var request benchRequest
		exitOnError(json.Unmarshal([]byte(body), &request))
		exitOnError(output.Encode(m.answer(config, command, request)))
	}
}

func (m *benchMember) answer(config memberlist.KVConfig, command string, request benchRequest) any {
	switch command {
	case "start":
		if tuning := request.Tuning; tuning != nil {
			config.GossipInterval = time.Duration(tuning.Gossip.IntervalMs) * time.Millisecond
			config.GossipNodes = tuning.Gossip.Nodes
			config.PushPullInterval = time.Duration(tuning.PushPull.IntervalMs) * time.Millisecond
		}
		return m.start(config, request.Names[0], request.Seed)
	case "members":
		const name = "cluster_members_count"
		values, err := m.metrics([]string{name})
		exitOnError(err)
		return values[name]
	case "schedule":
		go func() { m.written <- m.writeAll(request.Plan) }()
		return true
	case "writes":
		return <-m.written
	case "arrivals":
		return m.awaitArrivals(request.Writes, request.DeadlineMs)
	case "cpu":
		var usage unix.Rusage
		exitOnError(unix.Getrusage(unix.RUSAGE_SELF, &usage))
		return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e6
	}
	lines.Fail(fmt.Errorf("unknown command %s", command))
	return nil
}

func (m *benchMember) start(config memberlist.KVConfig, name, seed string) string {
	config.NodeName, config.RandomizeNodeName = name, false
	config.TCPTransport.BindAddrs, config.TCPTransport.BindPort = flagext.StringSlice{"127.0.0.1"}, 0
	config.Codecs = []codec.Codec{ring.GetCodec()}
	if seed != "" {
		exitOnError(config.JoinMembers.Set(seed))
	}
	logger := level.NewFilter(log.NewLogfmtLogger(log.NewSyncWriter(os.Stderr)), level.AllowError())
	m.kv = memberlist.NewKV(config, logger, newDNSProvider(logger), m.registry)
	exitOnError(services.StartAndAwaitRunning(context.Background(), m.kv))
	client, err := memberlist.NewClient(m.kv, ring.GetCodec())
	exitOnError(err)
	m.client = client
	go client.WatchKey(context.Background(), benchRingKey, m.recordSightings)
	return fmt.Sprintf("127.0.0.1:%d", m.kv.GetListeningPort())
}

func (m *benchMember) recordSightings(value any) bool {
	atMs := monotonicMs()
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for name, entry := range value.(*ring.Desc).Ingesters {
		seen := m.sightings[name]
		if len(seen) == 0 || seen[len(seen)-1].timestamp < entry.Timestamp {
			m.sightings[name] = append(seen, sighting{entry.Timestamp, atMs})
		}
	}
	select {
	case m.changed <- struct{}{}:
	default:
	}
	return true
}

func (m *benchMember) writeAll(plan []plannedWrite) []completedWrite {
	writes := []completedWrite{}
	for _, planned := range plan {
		time.Sleep(timeUntil(planned.DueMs))
		write := completedWrite{Instance: planned.Instance, DueMs: planned.DueMs, StartedMs: monotonicMs()}
		_, err := m.edit(context.Background(), benchRingKey, func(desc *ring.Desc) {
			now := time.Now().Unix()
			entry := desc.Ingesters[planned.Instance]
			if planned.Tokens != nil {
				entry = ring.InstanceDesc{
					Id: planned.Instance, Addr: planned.Instance + ":9095", State: ring.ACTIVE,
					Tokens: planned.Tokens, RegisteredTimestamp: now,
				}
			}
			entry.Timestamp = max(now, entry.Timestamp+1)
			desc.Ingesters[planned.Instance] = entry
			write.Timestamp = entry.Timestamp
		})
		exitOnError(err)
		writes = append(writes, write)
	}
	return writes
}

// awaitArrivals returns when each write arrived, or nil for one that has not arrived by the deadline.
func (m *benchMember) awaitArrivals(writes []completedWrite, deadlineMs float64) []*float64 {
	deadline := time.After(timeUntil(deadlineMs))
	arrivals := make([]*float64, len(writes))
	isExpired := false
	for index, write := range writes {
		for arrivals[index] = m.arrivalOf(write); arrivals[index] == nil && !isExpired; arrivals[index] = m.arrivalOf(write) {
			select {
			case <-m.changed:
			case <-deadline:
				isExpired = true
			}
		}
	}
	return arrivals
}

func (m *benchMember) arrivalOf(write completedWrite) *float64 {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for _, seen := range m.sightings[write.Instance] {
		if seen.timestamp >= write.Timestamp {
			return &seen.atMs
		}
	}
	return nil
}

// monotonicMs reads the clock that process.hrtime reads in Node on Linux. All processes of a machine share it.
func monotonicMs() float64 {
	var now unix.Timespec
	exitOnError(unix.ClockGettime(unix.CLOCK_MONOTONIC, &now))
	return float64(now.Nano()) / 1e6
}

func timeUntil(atMs float64) time.Duration {
	return time.Duration((atMs - monotonicMs()) * float64(time.Millisecond))
}

func exitOnError(err error) {
	if err != nil {
		lines.Fail(err)
	}
}
