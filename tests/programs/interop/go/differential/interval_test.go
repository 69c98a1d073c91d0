package memberlist

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math"
	"math/rand"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// intervalSettings is one run of the Interval experiment of the Lifeguard paper, with the library's own members.
type intervalSettings struct {
	Size       int `json:"size"`
	Count      int `json:"count"` // anomalous members
	DurationMs int `json:"durationMs"`
	PauseMs    int `json:"pauseMs"`
	// What a packet takes an anomalous member that reads it.
	ReadingMs float64 `json:"readingMs"`
	// Alpha and beta of the paper.
	Multiplier           int  `json:"multiplier"`
	MaxTimeoutMultiplier int  `json:"maxTimeoutMultiplier"`
	HasLocalHealth       bool `json:"hasLocalHealth"`
	HasLongSuspicions    bool `json:"hasLongSuspicions"`
	HasBuddy             bool `json:"hasBuddy"`
}

// intervalResult counts from the first anomaly on.
type intervalResult struct {
	FalsePositives int     `json:"falsePositives"` // healthy members, given up anywhere
	AtHealthy      int     `json:"atHealthy"`      // and at healthy members
	TruePositives  int     `json:"truePositives"`
	Packets        int     `json:"packets"`
	Bytes          int     `json:"bytes"`
	Seconds        float64 `json:"seconds"`
}

// The first anomaly that ends after this long ends the run.
const intervalLength = 120 * time.Second

// Before it, everybody has known everybody for this long.
const intervalQuiet = 15 * time.Second

// TestInterval reads settings from its standard input and writes what came of them.
func TestInterval(t *testing.T) {
	s := intervalSettings{}
	if err := json.NewDecoder(os.Stdin).Decode(&s); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(*testing.T) {
		n := newStallingNetwork(s)
		n.form(func(port *stallingPort) *Config { return intervalConfig(s, port) })
		began := n.begin()
		period := n.duration + n.pause
		periods := math.Ceil(math.Max(0, float64(intervalLength-n.duration)) / float64(period))
		time.Sleep(time.Duration(periods)*period + n.duration)
		result := n.counts()
		result.Seconds = time.Since(began).Seconds()
		intervalMust(json.NewEncoder(os.Stdout).Encode(result))
		os.Exit(0) // Faster than to wind down thousands of goroutines.
	})
}

// form starts a member on each port, and returns when the cluster is complete and quiet.
func (n *stallingNetwork) form(config func(*stallingPort) *Config) {
	for i, port := range n.ports {
		time.Sleep(time.Duration(rand.Int63n(int64(time.Second)))) // loops of real processes are not in step
		list, err := newMemberlist(config(port))
		intervalMust(err)
		port.list = list
		intervalMust(list.setAlive())
		list.schedule()
		if i > 0 {
			_, err := list.Join([]string{n.ports[0].address()})
			intervalMust(err)
		}
	}
	for !n.isFormed() {
		time.Sleep(intervalQuiet)
	}
	time.Sleep(intervalQuiet)
}

func intervalConfig(s intervalSettings, port *stallingPort) *Config {
	c := DefaultLANConfig()
	c.Name, c.Transport, c.Events = port.name, port, port
	c.EnableCompression = false
	c.Logger = log.New(io.Discard, "", 0)
	c.SuspicionMult, c.SuspicionMaxTimeoutMult = s.Multiplier, s.MaxTimeoutMultiplier
	if !s.HasLongSuspicions {
		c.SuspicionMaxTimeoutMult = 1
	}
	if !s.HasLocalHealth {
		c.AwarenessMaxMultiplier = 1
	}
	return c
}

// intervalMust ends the process: a test that ends with goroutines left in its bubble says nothing but that.
func intervalMust(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
