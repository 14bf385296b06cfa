// Two of etcd's servers, without Quorate. The argument names a mistake in a change of members.
package main

import (
	"fmt"
	"os"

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
	first := pb.SnapshotMetadata{Index: 1, Term: 1, ConfState: pb.ConfState{Voters: []uint64{1, 2, 3}}}
	check(disk.ApplySnapshot(pb.Snapshot{Metadata: first}))
	node, err := raft.NewRawNode(&raft.Config{
		ID: id, ElectionTick: 5, HeartbeatTick: 1, Storage: disk, MaxInflightMsgs: 8, MaxSizePerMsg: 1024,
	})
	check(err)
	return server{node, disk}
}

// react takes its messages, applies what is committed, and returns all that the server has to send.
func (s server) react(messages []pb.Message) (sent []pb.Message) {
	for _, message := range messages {
		if message.To == s.BasicStatus().ID {
			check(s.Step(message))
		}
	}
	for s.HasReady() {
		ready := s.Ready()
		check(s.disk.Append(ready.Entries))
		for _, entry := range ready.CommittedEntries {
			if entry.Type == pb.EntryConfChangeV2 {
				var change pb.ConfChangeV2
				check(change.Unmarshal(entry.Data))
				s.ApplyConfChange(change)
			}
		}
		s.Advance(ready)
		sent = append(sent, ready.Messages...)
	}
	return sent
}

func exchange(leader, follower server, sent []pb.Message) {
	for len(sent) > 0 {
		sent = leader.react(follower.react(sent))
	}
}

// secondLeave has a leader leave one joint configuration twice.
func secondLeave(leader, follower server) {
	defer func() { fmt.Println("panic:", recover()) }()
	check(leader.ProposeConfChange(pb.ConfChangeV2{
		Transition: pb.ConfChangeTransitionJointImplicit,
		Changes:    []pb.ConfChangeSingle{{Type: pb.ConfChangeRemoveNode, NodeID: 3}},
	}))
	changeStored := follower.react(leader.react(nil))
	check(leader.Propose([]byte("value")))
	valueStored := follower.react(leader.react(nil))
	sent := leader.react(changeStored)
	exchange(leader, follower, append(sent, leader.react(valueStored)...))
}

// removedReader reads at a removed leader, after the last member has committed a write.
func removedReader(leader, follower server) {
	for _, id := range []uint64{3, 1} {
		removal := pb.ConfChangeSingle{Type: pb.ConfChangeRemoveNode, NodeID: id}
		check(leader.ProposeConfChange(pb.ConfChangeV2{Changes: []pb.ConfChangeSingle{removal}}))
		exchange(leader, follower, leader.react(nil))
	}
	check(follower.Campaign())
	check(follower.Propose([]byte("value")))
	follower.react(nil)
	leader.ReadIndex([]byte("read"))
	fmt.Println("committed:", follower.Status().Commit, "read at:", leader.Ready().ReadStates[0].Index)
}

func main() {
	leader := start(1)
	follower := start(2)
	check(leader.Campaign())
	exchange(leader, follower, leader.react(nil))
	scenarios := map[string]func(server, server){"second-leave": secondLeave, "removed-reader": removedReader}
	scenarios[os.Args[1]](leader, follower)
}
