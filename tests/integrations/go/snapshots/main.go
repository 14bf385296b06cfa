// Three of HashiCorp's servers on the library's own transport and stores, without Quorate.
// The arguments are a scenario and TrailingLogs. If that is small, a deposed leader never catches up.
package main

import (
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/hashicorp/raft"
)

type server struct {
	*raft.Raft
	transport *raft.InmemTransport
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// slow lets time pass during a snapshot, so that an endless series of them does not stop the clock.
type slow struct{ raft.MockFSM }

func (s *slow) Restore(data io.ReadCloser) error {
	time.Sleep(100 * time.Millisecond)
	return s.MockFSM.Restore(data)
}

func start(trailing uint64) (servers []server) {
	var members raft.Configuration
	for _, name := range []string{"a", "b", "c"} {
		config := raft.DefaultConfig()
		config.LocalID = raft.ServerID(name)
		config.LogOutput = io.Discard
		config.TrailingLogs = trailing
		address, transport := raft.NewInmemTransportWithTimeout(raft.ServerAddress(name), time.Second)
		store := raft.NewInmemStore()
		node, err := raft.NewRaft(config, &slow{}, store, store, raft.NewInmemSnapshotStore(), transport)
		check(err)
		servers = append(servers, server{node, transport})
		members.Servers = append(members.Servers, raft.Server{ID: config.LocalID, Address: address})
	}
	connect(servers)
	check(servers[0].BootstrapCluster(members).Error()) // Only this one can win the first election.
	time.Sleep(10 * time.Second)
	return servers
}

// connect lets these servers reach each other, and no others.
func connect(servers []server) {
	for _, from := range servers {
		from.transport.DisconnectAll()
		for _, to := range servers {
			from.transport.Connect(to.transport.LocalAddr(), to.transport)
		}
	}
}

func writeThree(leader server) {
	for count := 0; count < 3; count++ {
		leader.Apply([]byte("value"), 0)
	}
	time.Sleep(20 * time.Second)
}

func main() {
	trailing, err := strconv.ParseUint(os.Args[2], 10, 64)
	check(err)
	scenarios := map[string]func([]server){"older": olderSnapshot, "conflicting": conflictingSnapshot}
	scenarios[os.Args[1]](start(trailing))
}

// conflictingSnapshot sends a deposed leader a snapshot that ends within its uncommitted entries.
func conflictingSnapshot(servers []server) {
	first := servers[0]
	connect(servers[:1])
	connect(servers[1:])
	for count := 0; count < 10; count++ {
		first.Apply([]byte("never committed"), 0)
	}
	time.Sleep(20 * time.Second)
	leader := servers[1]
	if leader.State() != raft.Leader {
		leader = servers[2]
	}
	writeThree(leader)
	check(servers[1].Snapshot().Error())
	check(servers[2].Snapshot().Error())
	writeThree(leader)

	connect(servers)
	time.Sleep(time.Minute)
	stats := first.Stats()
	number := func(key string) int {
		value, err := strconv.Atoi(stats[key])
		check(err)
		return value
	}
	isBehind := number("last_log_index") > number("last_snapshot_index")
	fall := isBehind && number("last_log_term") < number("last_snapshot_term")
	fmt.Printf("terms fall: %t, caught up: %t\n", fall, first.AppliedIndex() == leader.AppliedIndex())
}

// olderSnapshot lets a deposed leader take a snapshot that is newer than its successor's.
func olderSnapshot(servers []server) {
	first := servers[0]
	writeThree(first)
	check(servers[1].Snapshot().Error())
	check(servers[2].Snapshot().Error())
	writeThree(first)

	connect(servers[:1])
	connect(servers[1:])
	writeThree(first) // These are never committed.
	check(first.Snapshot().Error())
	before := first.AppliedIndex()

	connect(servers)
	time.Sleep(time.Minute)
	after := first.AppliedIndex()
	fmt.Printf("applied: %d -> %d, caught up: %t\n", before, after, after == servers[1].AppliedIndex())
}
