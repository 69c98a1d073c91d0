package memberlist

import (
	"fmt"
	"math"
	"math/rand"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// stallingNetwork joins members of one process. Some are anomalous, as the Lifeguard paper has it: during an anomaly
// each of their goroutines blocks right before it sends and right after it has received, over packets and streams
// alike.
type stallingNetwork struct {
	settings        intervalSettings
	duration, pause time.Duration
	ports           []*stallingPort
	byName          map[string]*stallingPort
	byAddress       map[string]*stallingPort

	mu     sync.Mutex
	began  time.Time
	result intervalResult
}

// Deep enough that nobody who sends ever waits.
const stallingQueueDepth = 1 << 16

func newStallingNetwork(s intervalSettings) *stallingNetwork {
	n := &stallingNetwork{
		settings: s,
		duration: time.Duration(s.DurationMs) * time.Millisecond,
		pause:    time.Duration(s.PauseMs) * time.Millisecond,
		byName:   map[string]*stallingPort{}, byAddress: map[string]*stallingPort{},
	}
	anomalous := rand.Perm(s.Size)[:s.Count]
	for i := range s.Size {
		port := &stallingPort{
			network: n, name: fmt.Sprintf("node-%05d", i), ip: net.IPv4(10, 0, byte(i>>8), byte(i)),
			isAnomalous: slices.Contains(anomalous, i),
			arrived:     make(chan *Packet, stallingQueueDepth), packets: make(chan *Packet),
			dialled: make(chan net.Conn, stallingQueueDepth), streams: make(chan net.Conn),
		}
		n.ports = append(n.ports, port)
		n.byName[port.name], n.byAddress[port.address()] = port, port
		go port.readPackets()
		go port.acceptStreams()
	}
	return n
}

// isFormed says whether everybody knows everybody.
func (n *stallingNetwork) isFormed() bool {
	return !slices.ContainsFunc(n.ports, func(p *stallingPort) bool { return p.list.NumMembers() != n.settings.Size })
}

// begin starts the first anomaly, and counts from here on.
func (n *stallingNetwork) begin() time.Time {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.began = time.Now()
	return n.began
}

func (n *stallingNetwork) counts() intervalResult {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.result
}

// left is how long the anomaly of now lasts yet for a port.
func (n *stallingNetwork) left(p *stallingPort) time.Duration {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !p.isAnomalous || n.began.IsZero() {
		return 0
	}
	return n.duration - time.Since(n.began)%(n.duration+n.pause)
}

// stallingPort is a member's transport and its ears.
type stallingPort struct {
	network          *stallingNetwork
	name             string
	ip               net.IP
	list             *Memberlist
	isAnomalous      bool
	arrived, packets chan *Packet
	dialled, streams chan net.Conn
	// A ping that had a suspicion with it is being sent without.
	isRepeatingPing atomic.Bool
}

func (p *stallingPort) address() string { return fmt.Sprintf("%s:7946", p.ip) }

// block returns when there is no anomaly.
func (p *stallingPort) block() {
	for left := p.network.left(p); left > 0; left = p.network.left(p) {
		time.Sleep(left)
	}
}

func (p *stallingPort) FinalAdvertiseAddr(string, int) (net.IP, int, error) { return p.ip, 7946, nil }
func (p *stallingPort) PacketCh() <-chan *Packet                            { return p.packets }
func (p *stallingPort) StreamCh() <-chan net.Conn                           { return p.streams }
func (p *stallingPort) Shutdown() error                                     { return nil }

func (p *stallingPort) WriteTo(b []byte, to string) (time.Time, error) {
	if ping := p.withoutBuddy(b); ping != nil && p.isRepeatingPing.CompareAndSwap(false, true) {
		defer p.isRepeatingPing.Store(false)
		return time.Now(), p.list.encodeAndSendMsg(Address{Addr: to}, pingMsg, ping)
	}
	p.block()
	p.count(len(b))
	packet := &Packet{Buf: append([]byte{}, b...), From: &net.UDPAddr{IP: p.ip, Port: 7946}}
	time.AfterFunc(oneWay(), func() { p.network.byAddress[to].arrived <- packet })
	return time.Now(), nil
}

func (p *stallingPort) count(size int) {
	n := p.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.began.IsZero() {
		n.result.Packets++
		n.result.Bytes += size
	}
}

// withoutBuddy finds the ping in what a member sends to one that it suspects, if the buddy system is to be off: then
// the ping goes out like any other.
func (p *stallingPort) withoutBuddy(b []byte) *ping {
	if p.network.settings.HasBuddy {
		return nil
	}
	if messageType(b[0]) == hasCrcMsg {
		b = b[5:]
	}
	if messageType(b[0]) != compoundMsg {
		return nil
	}
	_, parts, err := decodeCompoundMessage(b[1:])
	if err != nil || len(parts) != 2 || messageType(parts[0][0]) != pingMsg || messageType(parts[1][0]) != suspectMsg {
		return nil
	}
	asked, accused := ping{}, suspect{}
	if decode(parts[0][1:], &asked) != nil || decode(parts[1][1:], &accused) != nil {
		return nil
	}
	if accused.Node != asked.Node || accused.From != p.name {
		return nil
	}
	return &asked
}

func (p *stallingPort) readPackets() {
	for packet := range p.arrived {
		p.block()
		if p.isAnomalous {
			time.Sleep(time.Duration(p.network.settings.ReadingMs * float64(time.Millisecond)))
			p.block()
		}
		if !p.network.settings.HasLongSuspicions {
			p.expectNoConfirmations()
		}
		packet.Timestamp = time.Now()
		p.packets <- packet
	}
}

// expectNoConfirmations makes suspicions those of plain SWIM: nobody passes on that somebody else suspects, too.
func (p *stallingPort) expectNoConfirmations() {
	p.list.nodeLock.Lock()
	defer p.list.nodeLock.Unlock()
	for _, suspicion := range p.list.nodeTimers {
		suspicion.k = 0
	}
}

func (p *stallingPort) acceptStreams() {
	for conn := range p.dialled {
		p.block()
		p.streams <- conn
	}
}

func (p *stallingPort) DialTimeout(to string, _ time.Duration) (net.Conn, error) {
	time.Sleep(oneWay() + oneWay())
	near, far := net.Pipe()
	other := p.network.byAddress[to]
	other.dialled <- stallingConn{far, other}
	return stallingConn{near, p}, nil
}

type stallingConn struct {
	net.Conn
	port *stallingPort
}

func (c stallingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.port.block()
	return n, err
}

func (c stallingConn) Write(b []byte) (int, error) {
	c.port.block()
	return c.Conn.Write(b)
}

func (p *stallingPort) NotifyJoin(*Node)   {}
func (p *stallingPort) NotifyUpdate(*Node) {}

func (p *stallingPort) NotifyLeave(failed *Node) {
	n := p.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.began.IsZero() {
		return
	}
	if n.byName[failed.Name].isAnomalous {
		n.result.TruePositives++
		return
	}
	n.result.FalsePositives++
	if !p.isAnomalous {
		n.result.AtHealthy++
	}
}

// oneWay is log-normal with a median of 0.25 ms and a 99th percentile of 1 ms.
func oneWay() time.Duration {
	return time.Duration(0.25 * math.Exp(math.Log(4)/2.3263*rand.NormFloat64()) * float64(time.Millisecond))
}
