package quorate

import (
	"sync"
	"sync/atomic"
	"time"
)

// Node is a bubble of testing/synctest. Its timers fire only when Quorate lets time pass, or when
// a call waits for them. Its channels and timers cannot be used from outside.
type Node struct {
	player    *player
	jobs      chan job
	isCrashed atomic.Bool
}

// job lets a delay pass in a bubble, and then does some work. It is done when that ends or,
// if it needs rest, once all goroutines are blocked.
type job struct {
	delay     time.Duration
	work      func()
	needsRest bool
	mayJoin   bool
	done      func()
}

// panicText is a panic's text, with the stack of the goroutine in which it began.
type panicText string

const patience = 4 // ticks for which a step waits for another to join it, before time may pass

var (
	realTicks = time.NewTicker(5 * time.Millisecond).C
	outside   = make(chan func()) // work that must not be a part of any bubble
)

func init() {
	go func() {
		for work := range outside {
			go work()
		}
	}()
}

// Node makes a further bubble, so that a crash can stop the code in it without a shutdown.
// It needs the option Clock. Nodes that call each other directly must share one bubble.
func (r *Run) Node() *Node {
	r.requireClock()
	node := newNode(r.player, time.Now())
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.nodes = append(r.nodes, node)
	return node
}

// Advance lets time pass within a step of the glue, for a spec that has a step for that.
func (r *Run) Advance(delay time.Duration) {
	r.requireClock()
	time.Sleep(delay)
	r.pass(delay)
}

// Do calls a function in the node's bubble. Start the node's code there, and make each call there.
func (n *Node) Do(call func() error) (err error) {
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
	if r.own == nil {
		panic("this needs the option Clock")
	}
}

// within does the glue's work, in its bubble if it has one.
func (r *Run) within(work func()) {
	if r.own == nil {
		work()
	} else {
		r.own.take(job{work: work})
	}
}

// pass lets time pass in some bubbles and in those of all nodes, until each has come to rest.
func (r *Run) pass(delay time.Duration, first ...*Node) {
	if delay > 0 {
		r.requireClock()
	}
	for _, node := range r.liveNodes(first...) {
		node.take(job{delay: delay, work: func() {}, needsRest: true})
	}
}

func (r *Run) liveNodes(first ...*Node) (live []*Node) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for _, node := range append(first, r.nodes...) {
		if node != nil && !node.isCrashed.Load() {
			live = append(live, node)
		}
	}
	return live
}

// newNode makes a bubble whose clock begins at a time, unless that is zero.
func newNode(p *player, now time.Time) *Node {
	if !hasBubbles {
		panic("the option Clock needs Go 1.25")
	}
	n := &Node{player: p}
	await(func(done func()) {
		outside <- func() {
			// The bubble panics if goroutines are left in it. If a job is among them, that hangs.
			defer func() { _ = recover() }()
			n.jobs = make(chan job)
			done()
			inBubble(p.t, func() {
				time.Sleep(time.Until(now))
				n.serve()
			})
		}
	})
	return n
}

// take waits for a job, and hands its panic to the caller.
func (n *Node) take(j job) {
	j.needsRest = j.needsRest || n.player.launched.Load() == 0
	j.mayJoin = n.player.mayJoin.Load()
	var failure panicText
	work := j.work
	j.work = func() {
		defer func() {
			if cause := recover(); cause != nil {
				failure = described(cause)
			}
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
			if ticksLeft = 0; j.mayJoin {
				ticksLeft = patience
			} else if running == 0 {
				rest()
			}
			time.Sleep(j.delay)
			running++
			go func() {
				defer func() { ended <- j }()
				j.work()
			}()
		case <-ticks:
			ticksLeft--
		case j := <-ended:
			if running--; j.needsRest {
				resting = append(resting, j)
			} else {
				j.done()
			}
		}
	}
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
