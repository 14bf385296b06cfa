package lease

import (
	"testing"

	"example.com/lease/quorate"
	spec "example.com/lease/quorate/lease"
)

// The reaper has no way to stop, so each start gets a bubble of its own.
type leaseGlue struct {
	run   *quorate.Run
	node  *quorate.Node
	lease *Lease
}

func TestQuorateLease(t *testing.T) {
	spec.Test(t, func(run *quorate.Run, _ spec.Constants) (*leaseGlue, error) {
		g := &leaseGlue{run: run}
		return g, g.start()
	}, quorate.Options{Concurrent: true, Clock: true})
}

func (g *leaseGlue) start() error {
	g.node = g.run.Node()
	return g.node.Do(func() error { g.lease = Open(g.run.Folder("data")); return nil })
}

func (g *leaseGlue) Acquire(c string) error {
	return g.node.Do(func() error { return g.lease.Acquire(c) })
}

func (g *leaseGlue) Release(c string) error {
	return g.node.Do(func() error { return g.lease.Release(c) })
}

func (g *leaseGlue) Restart() error {
	g.node.Crash()
	return g.start()
}

func (g *leaseGlue) Project() quorate.State {
	if g.lease.value == lapsed {
		return quorate.State{"holder": "", "lapsed": true}
	}
	return quorate.State{"holder": g.lease.value, "lapsed": false}
}
