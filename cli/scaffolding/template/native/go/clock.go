package quorate

import (
	"bytes"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// Node is a bubble of testing/synctest. Its timers fire only when Quorate lets time pass, or when
// a call waits for them. Its channels and timers cannot be used from outside.
type Node struct {
	run       *Run
	jobs      chan job
	rests     chan chan struct{} // Each is closed once the other goroutines are blocked.
	isCrashed atomic.Bool
}

// job waits until a time, and then does some work. It is done when that ends or, if it needs rest,
// once all goroutines are blocked.
type job struct {
	at        time.Time
	work      func()
	needsRest bool
	mayJoin   bool
	done      func()
}

// clock has the bubbles of a run.
type clock struct {
	own     *Node       // that of the glue
	outside chan func() // work that must not be a part of any bubble
	mutex   sync.Mutex
	nodes   []*Node
	latest  time.Time // Each bubble catches up with it before its next job.
	awaited time.Time // by the last call of Advance
}

// panicText is a panic's text, with the stack of the goroutine in which it began.
type panicText string

const patience = 2 // ticks for which a blocked step waits for another to join it, before time passes

var realTicks = time.NewTicker(2 * time.Millisecond).C

// Node makes a further bubble, so that a crash can stop the code in it without a shutdown.
// It needs the option Clock. Nodes that call each other directly must share one bubble.
func (r *Run) Node() *Node {
	r.requireClock()
	n := &Node{run: r}
	var failure any
	await(func(done func()) {
		r.clock.outside <- func() {
			// A bubble panics if it cannot begin, and also if goroutines are left at its end.
			defer func() {
				if cause := recover(); n.rests == nil {
					failure = cause
					done()
				}
			}()
			n.jobs = make(chan job)
			inBubble(r.player.t, func() {
				n.rests = make(chan chan struct{})
				done()
				n.serve()
			})
		}
	})
	if failure != nil {
		panic(panicText("the option Clock needs `go 1.25` in go.mod"))
	}
	r.clock.mutex.Lock()
	defer r.clock.mutex.Unlock()
	r.clock.nodes = append(r.clock.nodes, n)
	return n
}

// Advance lets time pass within a step of the glue, for a spec that has a step for that.
func (r *Run) Advance(delay time.Duration) {
	r.requireClock()
	time.Sleep(time.Until(r.clock.extended(delay)))
	rested := make(chan struct{})
	r.clock.own.rests <- rested
	<-rested
	r.clock.pass(r.clock.later(time.Now()), r.clock.own)
}

// Do calls a function in the node's bubble. Start the node's code there, and make each call there.
func (n *Node) Do(call func() error) (err error) {
	if n.isCrashed.Load() {
		return errors.New("the node is down")
	}
	n.take(job{work: func() { err = call() }})
	return err
}

// Crash stops the node's clock for ever, so its goroutines never wake. Restart in a new Node.
func (n *Node) Crash() {
	if !n.isCrashed.Swap(true) {
		close(n.jobs)
	}
}

func (r *Run) requireClock() {
	if r.clock == nil {
		panic("this needs the option Clock")
	}
}

func (r *Run) startClock() {
	outside := make(chan func())
	go func() {
		for work := range outside {
			go work()
		}
	}()
	r.clock = &clock{outside: outside}
	r.clock.own = r.Node()
}

// within does the glue's work, in its bubble if it has one.
func (r *Run) within(work func()) {
	if r.clock == nil {
		work()
	} else {
		r.clock.own.take(job{work: work})
	}
}

// later notes the time of some bubble, and returns the latest of all.
func (c *clock) later(now time.Time) time.Time {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if now.After(c.latest) {
		c.latest = now
	}
	return c.latest
}

// extended returns the end of a delay. Those of steps that overlap add up.
func (c *clock) extended(delay time.Duration) time.Time {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if now := time.Now(); now.After(c.awaited) {
		c.awaited = now
	}
	c.awaited = c.awaited.Add(delay)
	return c.awaited
}

// advance lets time pass in all bubbles, until each has come to rest.
func (c *clock) advance(delay time.Duration) {
	c.pass(c.later(time.Time{}).Add(delay), nil)
}

func (c *clock) pass(until time.Time, except *Node) {
	c.mutex.Lock()
	nodes := c.nodes
	c.mutex.Unlock()
	for _, node := range nodes {
		if node != except && !node.isCrashed.Load() {
			node.take(job{at: until, work: func() {}, needsRest: true})
		}
	}
}

func (c *clock) stop() {
	for _, node := range c.nodes {
		node.Crash()
	}
	close(c.outside)
}

// take waits for a job, and hands its panic to the caller.
func (n *Node) take(j job) {
	p, c := n.run.player, n.run.clock
	if j.at.IsZero() {
		j.at = c.later(j.at)
	}
	j.needsRest = j.needsRest || p.launched.Load() == 0
	j.mayJoin = p.mayJoin.Load()
	var failure panicText
	work := j.work
	j.work = func() {
		defer func() {
			if cause := recover(); cause != nil {
				failure = described(cause)
			}
			c.later(time.Now())
		}()
		work()
	}
	await(func(done func()) {
		j.done = done
		n.jobs <- j
	})
	if failure != "" {
		panic(failure)
	}
}

// serve takes jobs. While it listens for them the bubble is never idle, so no time passes.
func (n *Node) serve() {
	ended := make(chan job)
	var resting []job
	running, ticksLeft := 0, 0
	rest := func() {
		awaitRest()
		for _, j := range resting {
			j.done()
		}
		resting = nil
	}
	for {
		jobs, ticks := n.jobs, realTicks
		if ticksLeft == 0 && running > 0 {
			jobs, ticks = nil, nil
		} else if ticksLeft == 0 {
			rest()
			ticks = nil
		}
		select {
		case j, isOpen := <-jobs:
			if !isOpen {
				return
			}
			ticksLeft = 0
			if j.mayJoin {
				ticksLeft = patience
			} else if running == 0 {
				rest()
			}
			time.Sleep(time.Until(j.at))
			running++
			go func() {
				defer func() { ended <- j }()
				j.work()
			}()
		case <-ticks:
			ticksLeft--
			if ticksLeft == 0 && isBusy() {
				ticksLeft = patience
			}
		case rested := <-n.rests:
			awaitRest()
			close(rested)
		case j := <-ended:
			running--
			if j.needsRest {
				resting = append(resting, j)
			} else {
				j.done()
			}
		}
	}
}

var dumps = sync.Pool{New: func() any { return new([1 << 24]byte) }}

// isBusy tells if another goroutine can run, or is in a system call at which Quorate may hold it.
// Only a dump says so without blocking.
func isBusy() bool {
	buffer := dumps.Get().(*[1 << 24]byte)
	defer dumps.Put(buffer)
	dump := buffer[:runtime.Stack(buffer[:], true)]
	return bytes.Contains(dump, []byte("[runnable")) || bytes.Contains(dump, []byte("[syscall, synctest"))
}

// await blocks until some work is done. Unlike a channel, a mutex belongs to no bubble.
func await(begin func(done func())) {
	var mutex sync.Mutex
	mutex.Lock()
	begin(mutex.Unlock)
	mutex.Lock()
}

// described must be called in the deferred function that has recovered.
func described(cause any) panicText {
	if text, ok := cause.(panicText); ok {
		return text
	}
	return panicText(describe(cause))
}
