package main

import (
	"encoding/json"
	"fmt"
	"sort"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"

	"../lines"
)

func (s *server) founders(parameters lines.Object) (founders pb.ConfState) {
	newcomers, _ := parameters["newcomers"].(float64)
	for position := int(newcomers); position < len(s.nodes); position++ {
		founders.Voters = append(founders.Voters, uint64(position+1))
	}
	return founders
}

// change proposes add_server, remove_server or reconfigure. The library drops a change that comes
// too early, and the request then has no answer.
func (s *server) change(event lines.Event, out *lines.Reaction) {
	change := pb.ConfChangeV2{Context: lines.Must(json.Marshal(write{Request: event.ID}))}
	wanted := map[any]bool{}
	for _, id := range s.members.Voters {
		wanted[s.nodes[id-1]] = true
	}
	if event.Action == "reconfigure" {
		change.Transition = pb.ConfChangeTransitionJointExplicit
		if *autoLeave {
			change.Transition = pb.ConfChangeTransitionJointImplicit
		}
		wanted = map[any]bool{}
		for _, name := range event.Arguments["members"].(lines.Object)["#set"].([]any) {
			wanted[name] = true
		}
	} else {
		wanted[event.Arguments["peer"]] = event.Action == "add_server"
	}
	for position, name := range s.nodes {
		id := uint64(position + 1)
		if isVoter := contains(s.members.Voters, id); wanted[name] && !isVoter {
			change.Changes = append(change.Changes, pb.ConfChangeSingle{Type: pb.ConfChangeAddNode, NodeID: id})
		} else if isVoter && !wanted[name] {
			change.Changes = append(change.Changes, pb.ConfChangeSingle{Type: pb.ConfChangeRemoveNode, NodeID: id})
		}
	}
	if len(change.Changes) == 0 || s.node.ProposeConfChange(change) != nil {
		out.Refuse(event.ID)
	}
}

// leaveJoint has a leader propose C_new, once the library would accept it.
func (s *server) leaveJoint() {
	status := s.node.BasicStatus()
	if len(s.members.VotersOutgoing) == 0 || s.members.AutoLeave || status.RaftState != raft.StateLeader {
		return
	}
	for _, entry := range s.entries() {
		if entry.Index > s.applied && (entry.Type == pb.EntryConfChangeV2 || entry.Term < status.Term) {
			return
		}
	}
	_ = s.node.ProposeConfChange(pb.ConfChangeV2{}) // After a refusal, the next tick tries again.
}

func (s *server) isMember() bool {
	return contains(s.members.Voters, s.id) || contains(s.members.VotersOutgoing, s.id)
}

// takesReads is false after a removal. A removed leader would take the last member for itself, and
// answer without asking anybody.
func (s *server) takesReads() bool {
	return s.isMember() || *readRemoved
}

// retireIfRemoved ends the rule of a leader that was removed. The library leaves that to its user.
func (s *server) retireIfRemoved() {
	if !s.isMember() && s.node.BasicStatus().RaftState == raft.StateLeader {
		s.node.TransferLeader(s.members.Voters[0])
	}
}

// snapshotLacksMember asks for a new snapshot, since a server ignores one that does not name it.
func (s *server) snapshotLacksMember() bool {
	named := s.disk.snapshotMembers()
	for _, id := range s.members.Voters {
		if s.dropped() > 0 && !contains(named.Voters, id) {
			return true
		}
	}
	return false
}

// reportMembers adds the variables of the model raft-membership.
func (s *server) reportMembers(state lines.Object) {
	logged := lines.Object{}
	members := s.disk.snapshotMembers()
	for _, entry := range s.entries() {
		if entry.Type == pb.EntryConfChangeV2 {
			members = changed(members, changeIn(entry))
			logged[nameOf(entry)] = sets(members)
		}
	}
	voters := s.node.Status().Config.Voters
	inUse := pb.ConfState{Voters: voters[0].Slice(), VotersOutgoing: voters[1].Slice()}
	state["applied"] = s.applied
	state["logged_configurations"] = logged
	state["configuration_in_use"] = sets(inUse)
	state["snapshot_configurations"] = map[uint64]any{s.dropped(): sets(s.disk.snapshotMembers())}
}

func changeIn(entry pb.Entry) (change pb.ConfChangeV2) {
	lines.Check(change.Unmarshal(entry.Data))
	return change
}

// nameOf names a configuration by its entry, since the entry holds only the difference.
func nameOf(entry pb.Entry) string {
	return fmt.Sprintf("members at %d in term %d", entry.Index, entry.Term)
}

// changed returns the members after a change. An empty change leaves the joint configuration.
func changed(old pb.ConfState, change pb.ConfChangeV2) (members pb.ConfState) {
	isVoter := map[uint64]bool{}
	for _, id := range old.Voters {
		isVoter[id] = true
	}
	for _, single := range change.Changes {
		isVoter[single.NodeID] = single.Type == pb.ConfChangeAddNode
	}
	for id := range isVoter {
		if isVoter[id] {
			members.Voters = append(members.Voters, id)
		}
	}
	sort.Slice(members.Voters, func(a, b int) bool { return members.Voters[a] < members.Voters[b] })
	if _, isJoint := change.EnterJoint(); isJoint {
		members.VotersOutgoing = old.Voters
	}
	return members
}

// sets returns a configuration as the spec has it, with the old voters first.
func sets(members pb.ConfState) [][]uint64 {
	if len(members.VotersOutgoing) == 0 {
		return [][]uint64{members.Voters}
	}
	return [][]uint64{members.VotersOutgoing, members.Voters}
}

func contains(ids []uint64, id uint64) bool {
	for _, other := range ids {
		if other == id {
			return true
		}
	}
	return false
}
