package memberlist

import (
	"encoding/json"
	"io"
	"log"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	metrics "github.com/hashicorp/go-metrics"
)

// zoneSettings describes one run in which zones A and B lose their link, and C reaches both.
type zoneSettings struct {
	Zones        []string `json:"zones"` // "A", "B" or "C" for each member
	FaultSeconds int      `json:"faultSeconds"`
	Seconds      int      `json:"seconds"`
}

// zoneTotals counts the events of all members since the link broke.
type zoneTotals struct {
	Deaths     int   `json:"deaths"`
	Suspicions int64 `json:"suspicions"`
}

// TestBrokenZones reads settings from its standard input, and writes the totals after each second.
func TestBrokenZones(t *testing.T) {
	s := zoneSettings{}
	intervalMust(json.NewDecoder(os.Stdin).Decode(&s))
	suspicions := &suspicionCounter{}
	_, err := metrics.NewGlobal(&metrics.Config{FilterDefault: true, TimerGranularity: time.Millisecond}, suspicions)
	intervalMust(err)
	synctest.Test(t, func(*testing.T) {
		// No member stalls, and no part of Lifeguard is disabled.
		n := newStallingNetwork(intervalSettings{Size: len(s.Zones), HasLongSuspicions: true, HasBuddy: true})
		link := &zoneLink{zoneOf: map[string]string{}}
		for i, port := range n.ports {
			link.zoneOf[port.address()] = s.Zones[i]
		}
		n.form(func(port *stallingPort) *Config {
			c := DefaultLANConfig()
			c.Name, c.Transport, c.Events = port.name, zonePort{port, link}, port
			c.EnableCompression = false // It only costs CPU time: a packet is filled before it is compressed.
			c.Logger = log.New(io.Discard, "", 0)
			return c
		})
		n.begin()
		suspicions.count.Store(0)
		totals := make([]zoneTotals, s.Seconds)
		for second := range totals {
			link.isBroken.Store(second < s.FaultSeconds)
			time.Sleep(time.Second)
			totals[second] = zoneTotals{n.counts().FalsePositives, suspicions.count.Load()}
		}
		intervalMust(json.NewEncoder(os.Stdout).Encode(totals))
		os.Exit(0) // Faster than stopping every member.
	})
}

// suspicionCounter reads the metric for a change from alive to suspect, because the library has no such event.
type suspicionCounter struct {
	metrics.BlackholeSink
	count atomic.Int64
}

func (c *suspicionCounter) IncrCounterWithLabels(key []string, _ float32, _ []metrics.Label) {
	if slices.Equal(key, []string{"memberlist", "msg", "suspect"}) {
		c.count.Add(1)
	}
}

// zoneLink is the link between zones A and B.
type zoneLink struct {
	zoneOf   map[string]string // by address
	isBroken atomic.Bool
}

func (l *zoneLink) drops(from, to string) bool {
	pair := l.zoneOf[from] + l.zoneOf[to]
	return l.isBroken.Load() && (pair == "AB" || pair == "BA")
}

// zonePort is a transport whose packets and dials are lost on the broken link.
type zonePort struct {
	*stallingPort
	link *zoneLink
}

func (p zonePort) WriteTo(b []byte, to string) (time.Time, error) {
	if p.link.drops(p.address(), to) {
		return time.Now(), nil
	}
	return p.stallingPort.WriteTo(b, to)
}

func (p zonePort) DialTimeout(to string, timeout time.Duration) (net.Conn, error) {
	if p.link.drops(p.address(), to) {
		time.Sleep(timeout)
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: os.ErrDeadlineExceeded}
	}
	return p.stallingPort.DialTimeout(to, timeout)
}
