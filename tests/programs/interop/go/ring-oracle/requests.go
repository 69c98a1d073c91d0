package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/grafana/dskit/ring"
)

type requestsRequest struct {
	Scenes []scene `json:"scenes"`
}

// scene is a replication set on virtual time, and how it is asked.
type scene struct {
	Instances           []sceneInstance `json:"instances"`
	MaxErrors           int             `json:"maxErrors"`
	MaxUnavailableZones int             `json:"maxUnavailableZones"`
	ZoneAware           bool            `json:"zoneAware"`
	Minimize            bool            `json:"minimize"`
	HedgeAfterMs        int64           `json:"hedgeAfterMs"`
	// 0: never.
	CancelAfterMs int64 `json:"cancelAfterMs"`
	// All are asked by the older way, which is for results as they come; the last of them after HedgeAfterMs.
	All bool `json:"all"`
	// Instead: each key by the positions of its replicas, all given to their instances in one batch.
	Keys [][]int `json:"keys"`
}

type sceneInstance struct {
	ID      string `json:"id"`
	Zone    string `json:"zone"`
	AfterMs int64  `json:"afterMs"`
	// Empty: it succeeds.
	Error string `json:"error"`
	// It does not care for being cancelled.
	Deaf bool `json:"deaf"`
}

type sceneOutcome struct {
	// What happened to whom, and when; at one moment in the order of the names.
	Log     []string `json:"log"`
	EndedMs int64    `json:"endedMs"`
	Results []string `json:"results"`
	Error   string   `json:"error"`
}

// Bubbles of virtual time want a test around them: there is one, which never ends and plays whatever is asked for.
var (
	startTest sync.Once
	asked     = make(chan func(*testing.T))
)

func keepTesting() {
	match := func(string, string) (bool, error) { return true, nil }
	play := func(t *testing.T) {
		for next := range asked {
			next(t)
		}
	}
	testing.Main(match, []testing.InternalTest{{Name: "scenes", F: play}}, nil, nil)
}

// playScenes plays one after the other, each in a bubble of its own whose clock moves only when everybody waits.
func playScenes(request requestsRequest) (any, error) {
	startTest.Do(func() { go keepTesting() })
	outcomes := make([]sceneOutcome, len(request.Scenes))
	done := make(chan struct{})
	asked <- func(t *testing.T) {
		for index, scene := range request.Scenes {
			synctest.Test(t, func(*testing.T) { outcomes[index] = scene.play() })
		}
		close(done)
	}
	<-done
	return outcomes, nil
}

// stage is a scene being played.
type stage struct {
	scene
	started time.Time
	mu      sync.Mutex
	log     []string
}

func (s scene) play() sceneOutcome {
	on := &stage{scene: s, started: time.Now()}
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	if s.CancelAfterMs > 0 {
		time.AfterFunc(time.Duration(s.CancelAfterMs)*time.Millisecond, func() { cancel(errors.New("enough")) })
	}
	outcome := sceneOutcome{}
	var err error
	switch {
	case s.Keys != nil:
		err = on.batch(ctx)
	case s.All:
		outcome.Results, err = on.all(ctx)
	default:
		outcome.Results, err = on.untilQuorum(ctx)
	}
	if err != nil {
		outcome.Error = err.Error()
	}
	outcome.EndedMs = on.now()
	// Whatever comes later.
	time.Sleep(time.Hour)
	synctest.Wait()
	slices.Sort(on.log)
	outcome.Log = on.log
	return outcome
}

func (s *stage) replicationSet() ring.ReplicationSet {
	set := ring.ReplicationSet{
		MaxErrors:            s.MaxErrors,
		MaxUnavailableZones:  s.MaxUnavailableZones,
		ZoneAwarenessEnabled: s.ZoneAware,
	}
	for _, instance := range s.Instances {
		set.Instances = append(set.Instances, ring.InstanceDesc{Id: instance.ID, Addr: instance.ID, Zone: instance.Zone})
	}
	return set
}

func (s *stage) all(ctx context.Context) ([]string, error) {
	call := func(ctx context.Context, instance *ring.InstanceDesc) (any, error) { return s.answer(ctx, instance.Id) }
	found, err := s.replicationSet().Do(ctx, time.Duration(s.HedgeAfterMs)*time.Millisecond, call)
	if errors.Is(err, context.Canceled) {
		// It says that it was cancelled, and not why.
		err = context.Cause(ctx)
	}
	var results []string
	for _, result := range found {
		results = append(results, result.(string))
	}
	return results, err
}

func (s *stage) untilQuorum(ctx context.Context) ([]string, error) {
	config := ring.DoUntilQuorumConfig{
		MinimizeRequests: s.Minimize,
		HedgingDelay:     time.Duration(s.HedgeAfterMs) * time.Millisecond,
		IsTerminalError:  func(err error) bool { return strings.HasPrefix(err.Error(), "terminal") },
		ZoneSorter: func(zones []string) []string {
			slices.Sort(zones)
			return zones
		},
	}
	call := func(ctx context.Context, instance *ring.InstanceDesc) (string, error) {
		return s.answer(ctx, instance.Id)
	}
	return ring.DoUntilQuorum(ctx, s.replicationSet(), config, call, func(result string) { s.tell("cleaned", result) })
}

func (s *stage) batch(ctx context.Context) error {
	keys := make([]uint32, len(s.Keys))
	for key := range keys {
		keys[key] = uint32(key)
	}
	send := func(instance ring.InstanceDesc, indexes []int) error {
		s.tell(fmt.Sprint(indexes), instance.Id)
		_, err := s.answer(context.Background(), instance.Id)
		return err
	}
	options := ring.DoBatchOptions{
		Cleanup:       func() { s.tell("cleaned", "all") },
		IsClientError: func(err error) bool { return strings.HasPrefix(err.Error(), "client") },
	}
	return ring.DoBatchWithOptions(ctx, ring.Write, s, keys, send, options)
}

// Get makes a scene a ring for batches.
func (s *stage) Get(key uint32, _ ring.Operation, _ []ring.InstanceDesc, _, _ []string) (ring.ReplicationSet, error) {
	replicas := s.Keys[key]
	set := ring.ReplicationSet{MaxErrors: min(s.MaxErrors, len(replicas)-1)}
	for _, position := range replicas {
		id := s.Instances[position].ID
		set.Instances = append(set.Instances, ring.InstanceDesc{Id: id, Addr: id})
	}
	return set, nil
}

func (s *stage) ReplicationFactor() int { return 3 }
func (s *stage) InstancesCount() int    { return len(s.Instances) }

// answer is what an instance does when it is called.
func (s *stage) answer(ctx context.Context, id string) (string, error) {
	instance := s.Instances[slices.IndexFunc(s.Instances, func(i sceneInstance) bool { return i.ID == id })]
	s.tell("called", id)
	answer := time.After(time.Duration(instance.AfterMs) * time.Millisecond)
	select {
	case <-answer:
	case <-ctx.Done():
		s.tell("cancelled", id)
		if !instance.Deaf {
			return "", errors.New("cancelled")
		}
		<-answer
	}
	if instance.Error != "" {
		return "", errors.New(instance.Error)
	}
	return id, nil
}

func (s *stage) tell(what, id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.log = append(s.log, fmt.Sprintf("%08d %s %s", s.now(), what, id))
}

func (s *stage) now() int64 { return time.Since(s.started).Milliseconds() }
