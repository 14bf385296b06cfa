package quorate

import (
	"encoding/json"
	"math/rand"
)

// Node is one life of a node. Each method finishes its work before it returns.
// With the options "tick" and "connections" it also needs Tick() and Disconnected(peer string).
type Node interface {
	Request(request Request)
	State() map[string]any
	Receive(from string, message json.RawMessage)
	Timeout(timer string)
}

// Request is a client's request: an action of the spec, or "read".
type Request struct {
	ID        int
	Action    string
	Arguments map[string]json.RawMessage
}

// Cluster is the same for all nodes of a run.
type Cluster struct {
	Nodes      []string
	Parameters map[string]any
	Flaws      []string
}

// Context is the network, disk, clock and clients of one node, from its start to its crash.
type Context struct {
	Cluster
	Name   string
	Peers  []string
	Stored json.RawMessage // the last value that the node stored before this start
	Folder string          // a folder of its own, whose files survive a crash
	Now    int64           // the node's clock, in milliseconds

	node     Node
	random   *rand.Rand
	reaction reaction
	work     []func()
}

// Send sends any value that encoding/json can encode.
func (c *Context) Send(to string, message any) {
	c.reaction.Send = append(c.reaction.Send, object{"to": to, "message": encode(message)})
}

// Store replaces the value that survives a crash.
func (c *Context) Store(value any) {
	c.reaction.Send = append(c.reaction.Send, object{"store": encode(value)})
}

// SetTimer starts or restarts a timer.
func (c *Context) SetTimer(timer string, milliseconds int) {
	c.reaction.Timers[timer] = milliseconds
}

// CancelTimer stops a timer.
func (c *Context) CancelTimer(timer string) {
	c.reaction.Timers[timer] = nil
}

// Work begins work that may take time, such as a write. It calls then when that has ended.
func (c *Context) Work(then func()) {
	c.work = append(c.work, then)
	c.reaction.Work = append(c.reaction.Work, len(c.work))
}

// Answer tells a client that its request has succeeded.
func (c *Context) Answer(id int, value any) {
	c.reaction.Answers = append(c.reaction.Answers, object{"id": id, "value": encode(value)})
}

// Refuse tells a client that its request will never take effect. In doubt, do not answer.
func (c *Context) Refuse(id int) {
	c.reaction.Answers = append(c.reaction.Answers, object{"id": id, "refused": true})
}

// Random returns a number below limit. It follows the run's seed, so the run can be repeated.
func (c *Context) Random(limit int) int {
	return c.random.Intn(limit)
}

// Serve runs nodes until the input ends. A panic in a node is reported as a finding.
func Serve(start func(*Context) Node, options map[string]any) {
	pipes := openChannel()
	p := program{start: start, options: options}
	for e := (event{}); pipes.receive(&e); e = (event{}) {
		pipes.send(p.handle(e))
	}
}

type event struct {
	Cluster
	Request
	Type, Node, From, Peer, Timer, Folder string
	Now, Seed, Work                       int64
	Message, Stored                       json.RawMessage
}

type reaction struct {
	State   object   `json:"state,omitempty"`
	Send    []object `json:"send,omitempty"`
	Timers  object   `json:"timers,omitempty"`
	Answers []object `json:"answers,omitempty"`
	Work    []int    `json:"work,omitempty"`
	Panic   string   `json:"panic,omitempty"`
}

type program struct {
	start   func(*Context) Node
	options object
	cluster Cluster
	running map[string]*Context
}

func (p *program) handle(e event) any {
	switch e.Type {
	case "hello":
		return object{"version": 1, "mode": "nodes", "options": p.options}
	case "reset":
		p.cluster = e.Cluster
		p.running = map[string]*Context{}
		return object{}
	case "crash":
		delete(p.running, e.Node)
		return object{}
	case "start":
		p.running[e.Node] = newContext(p.cluster, e)
	}
	return p.react(p.running[e.Node], e)
}

func (p *program) react(c *Context, e event) (result reaction) {
	defer func() {
		if cause := recover(); cause != nil {
			result.Panic = describe(cause)
		}
	}()
	c.Now = e.Now
	c.reaction = reaction{Timers: object{}}
	switch e.Type {
	case "start":
		c.node = p.start(c)
	case "request":
		c.node.Request(e.Request)
	case "deliver":
		c.node.Receive(e.From, e.Message)
	case "timeout":
		c.node.Timeout(e.Timer)
	case "tick":
		c.node.(interface{ Tick() }).Tick()
	case "disconnect":
		c.node.(interface{ Disconnected(string) }).Disconnected(e.Peer)
	case "done":
		c.work[e.Work-1]()
	}
	c.reaction.State = c.node.State()
	return c.reaction
}

func newContext(cluster Cluster, start event) *Context {
	c := &Context{
		Cluster: cluster,
		Name:    start.Node,
		Stored:  start.Stored,
		Folder:  start.Folder,
		random:  rand.New(rand.NewSource(start.Seed)),
	}
	for _, name := range cluster.Nodes {
		if name != c.Name {
			c.Peers = append(c.Peers, name)
		}
	}
	return c
}
