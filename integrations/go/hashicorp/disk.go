package main

import (
	"io"

	"github.com/hashicorp/raft"

	"../lines"
)

// disk is the content of the library's stores, which Quorate keeps while the node is down.
type disk struct {
	Life     int
	Term     uint64
	VoteTerm uint64
	Vote     []byte
	Entries  []*raft.Log
	Snapshot raft.SnapshotMeta
	Register []byte
}

func (s *server) dump() disk {
	content := disk{
		Life:     s.transport.life,
		Term:     lines.Must(s.store.GetUint64([]byte("CurrentTerm"))),
		VoteTerm: lines.Must(s.store.GetUint64([]byte("LastVoteTerm"))),
	}
	content.Vote, _ = s.store.Get([]byte("LastVoteCand")) // It is missing before the first vote.
	for index := lines.Must(s.store.FirstIndex()); index <= lines.Must(s.store.LastIndex()); index++ {
		var entry raft.Log
		if s.store.GetLog(index, &entry) == nil { // An installed snapshot leaves a gap.
			content.Entries = append(content.Entries, &entry)
		}
	}
	for _, snapshot := range lines.Must(s.snapshots.List()) {
		_, data, err := s.snapshots.Open(snapshot.ID)
		lines.Check(err)
		content.Snapshot = *snapshot
		content.Register = lines.Must(io.ReadAll(data))
	}
	return content
}

func (s *server) load(content disk) {
	s.store = raft.NewInmemStore()
	lines.Check(s.store.SetUint64([]byte("CurrentTerm"), content.Term))
	if !*forgetVote {
		lines.Check(s.store.SetUint64([]byte("LastVoteTerm"), content.VoteTerm))
		lines.Check(s.store.Set([]byte("LastVoteCand"), content.Vote))
	}
	lines.Check(s.store.StoreLogs(content.Entries))
	s.snapshots = raft.NewInmemSnapshotStore()
	if meta := content.Snapshot; meta.Index > 0 {
		sink := lines.Must(s.snapshots.Create(
			meta.Version, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, s.transport))
		lines.Check(register(content.Register).Persist(sink))
	}
}
