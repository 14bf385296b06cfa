// Two of etcd's servers, without Quorate. A late rejection takes Next back to Match.
package main

import (
	"fmt"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

type server struct {
	*raft.RawNode
	disk *raft.MemoryStorage
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func start(id uint64) server {
	disk := raft.NewMemoryStorage()
	first := pb.SnapshotMetadata{Index: 1, Term: 1, ConfState: pb.ConfState{Voters: []uint64{1, 2}}}
	check(disk.ApplySnapshot(pb.Snapshot{Metadata: first}))
	node, err := raft.NewRawNode(
		&raft.Config{ID: id, ElectionTick: 5, HeartbeatTick: 1, Storage: disk, MaxInflightMsgs: 4})
	check(err)
	return server{node, disk}
}

// react takes some messages, and returns all that the server has to send.
func (s server) react(messages []pb.Message) []pb.Message {
	for _, message := range messages {
		check(s.Step(message))
	}
	ready := s.Ready()
	check(s.disk.Append(ready.Entries))
	s.Advance(ready)
	return ready.Messages
}

func (s server) propose() []pb.Message {
	check(s.Propose([]byte("value")))
	return s.react(nil)
}

func main() {
	leader := start(1)
	follower := start(2)
	check(leader.Campaign())
	for sent := leader.react(nil); len(sent) > 0; {
		sent = leader.react(follower.react(sent))
	}
	overtaken := leader.propose()
	firstRejection := follower.react(leader.propose())
	secondRejection := follower.react(leader.propose())
	leader.react(follower.react(overtaken))
	leader.react(secondRejection)
	leader.react(firstRejection)
	progress := leader.Status().Progress[2]
	fmt.Println("match:", progress.Match, "next:", progress.Next)
}
