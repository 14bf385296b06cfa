// A register that is replicated by Raft. Replace this file with your own Raft.
//
// Numbers such as 5.2 are sections of Ongaro and Ousterhout, "In Search of an Understandable
// Consensus Algorithm". The first entry of a log has index 1.

package main

const (
	heartbeatMillis = 50
	electionMillis  = 150
)

// Host does all input and output for a server.
type Host interface {
	Send(to string, message any)
	Store(value any)
	SetTimer(timer string, milliseconds int)
	Answer(request int, value any)
	Random(limit int) int
}

// Role is the part that a server plays in its term.
type Role string

const (
	Follower  Role = "follower"
	Candidate Role = "candidate"
	Leader    Role = "leader"
)

// Entry is a write if it has a Value, a read if it has only a Request, and otherwise empty.
type Entry struct {
	Term    int     `json:"term"`
	Request *int    `json:"request,omitempty"`
	Value   *string `json:"value,omitempty"`
}

// Message is a RequestVote or an Append, or one of their replies Vote and Appended.
type Message struct {
	Type string `json:"type"`
	Term int    `json:"term"`
	// Index and LogTerm name a candidate's last entry, or the one before Entries.
	// In Appended, Index is the entry after which the leader should go on.
	Index    int     `json:"index,omitempty"`
	LogTerm  int     `json:"logTerm,omitempty"`
	Commit   int     `json:"commit,omitempty"`
	Entries  []Entry `json:"entries,omitempty"`
	Rejected bool    `json:"rejected,omitempty"`
}

// Durable is the state that survives a crash.
type Durable struct {
	Term     int
	VotedFor *string
	Log      []Entry
}

// Raft is one server.
type Raft struct {
	Durable
	name        string
	peers       []string
	host        Host
	role        Role
	commitIndex int
	votes       map[string]bool
	nextIndex   map[string]int
	matchIndex  map[string]int
	register    *string
	waiting     map[int]bool // the requests whose clients wait at this server
}

// NewRaft starts a server as a follower.
func NewRaft(name string, peers []string, host Host, stored Durable) *Raft {
	r := &Raft{
		Durable:    stored,
		name:       name,
		peers:      peers,
		host:       host,
		role:       Follower,
		nextIndex:  map[string]int{},
		matchIndex: map[string]int{},
		waiting:    map[int]bool{},
	}
	r.resetElectionTimer()
	return r
}

// Propose begins a write, or a read if value is nil. It returns false unless this server leads.
func (r *Raft) Propose(request int, value *string) bool {
	if r.role != Leader {
		return false
	}
	r.waiting[request] = true
	r.appendEntry(Entry{Term: r.Term, Request: &request, Value: value})
	return true
}

// Timeout handles a timer that has fired.
func (r *Raft) Timeout(timer string) {
	switch {
	case timer == "heartbeat" && r.role == Leader:
		r.broadcast()
	case timer == "election" && r.role != Leader:
		r.startElection()
	}
}

// Receive handles a message from a peer.
func (r *Raft) Receive(from string, m Message) {
	if m.Term > r.Term {
		r.enterTerm(m.Term)
	}
	switch m.Type {
	case "RequestVote":
		r.onRequestVote(from, m)
	case "Vote":
		r.onVote(from, m)
	case "Append":
		r.onAppend(from, m)
	case "Appended":
		r.onAppended(from, m)
	}
}

// Elections (5.2)

func (r *Raft) enterTerm(term int) {
	if r.role == Leader {
		r.resetElectionTimer()
	}
	r.role = Follower
	r.Term = term
	r.VotedFor = nil
	r.host.Store(r.Durable)
}

func (r *Raft) startElection() {
	r.role = Candidate
	r.Term++
	r.VotedFor = &r.name
	r.host.Store(r.Durable)
	r.resetElectionTimer()
	last := len(r.Log)
	for _, peer := range r.peers {
		r.send(peer, Message{Type: "RequestVote", Index: last, LogTerm: r.termAt(last)})
	}
	r.votes = map[string]bool{}
	r.countVote(r.name)
}

func (r *Raft) onRequestVote(from string, m Message) {
	granted := m.Term == r.Term && (r.VotedFor == nil || *r.VotedFor == from)
	granted = granted && r.isUpToDate(m.Index, m.LogTerm) // the election restriction (5.4.1)
	if granted {
		r.VotedFor = &from
		r.host.Store(r.Durable)
		r.resetElectionTimer()
	}
	r.send(from, Message{Type: "Vote", Rejected: !granted})
}

func (r *Raft) isUpToDate(lastIndex, lastTerm int) bool {
	ownTerm := r.termAt(len(r.Log))
	return lastTerm > ownTerm || (lastTerm == ownTerm && lastIndex >= len(r.Log))
}

func (r *Raft) onVote(from string, m Message) {
	if r.role == Candidate && m.Term == r.Term && !m.Rejected {
		r.countVote(from)
	}
}

func (r *Raft) countVote(voter string) {
	r.votes[voter] = true
	if !r.isMajority(len(r.votes)) {
		return
	}
	r.role = Leader
	for _, peer := range r.peers {
		r.nextIndex[peer] = len(r.Log) + 1
		r.matchIndex[peer] = 0
	}
	r.appendEntry(Entry{Term: r.Term}) // An empty entry commits those of earlier terms (8).
}

// Replication (5.3)

func (r *Raft) appendEntry(entry Entry) {
	r.Log = append(r.Log, entry)
	r.host.Store(r.Durable)
	r.advanceCommit()
	r.broadcast()
}

func (r *Raft) broadcast() {
	for _, peer := range r.peers {
		r.replicate(peer)
	}
	r.host.SetTimer("heartbeat", heartbeatMillis)
}

func (r *Raft) replicate(peer string) {
	previous := r.nextIndex[peer] - 1
	r.send(peer, Message{
		Type:    "Append",
		Index:   previous,
		LogTerm: r.termAt(previous),
		Commit:  r.commitIndex,
		Entries: r.Log[previous:],
	})
}

func (r *Raft) onAppend(from string, m Message) {
	if m.Term == r.Term {
		r.role = Follower
		r.resetElectionTimer()
	}
	if m.Term < r.Term || !r.hasEntry(m.Index, m.LogTerm) {
		// The leader can go on after the committed entries, since it has them too.
		r.send(from, Message{Type: "Appended", Rejected: true, Index: r.commitIndex})
		return
	}
	index := m.Index
	for _, entry := range m.Entries {
		index++
		// Only a conflict cuts the log, since this message may be an old one.
		if !r.hasEntry(index, entry.Term) {
			r.Log = append(r.Log[:index-1], entry)
		}
	}
	if len(m.Entries) > 0 {
		r.host.Store(r.Durable)
	}
	if m.Commit < index {
		r.commitUpTo(m.Commit)
	} else {
		r.commitUpTo(index)
	}
	r.send(from, Message{Type: "Appended", Index: index})
}

func (r *Raft) onAppended(from string, m Message) {
	if r.role != Leader || m.Term != r.Term || m.Index < r.matchIndex[from] {
		return
	}
	if !m.Rejected {
		r.matchIndex[from] = m.Index
		r.nextIndex[from] = m.Index + 1
		r.advanceCommit()
	} else if m.Index+1 < r.nextIndex[from] {
		r.nextIndex[from] = m.Index + 1
		r.replicate(from)
	}
}

func (r *Raft) advanceCommit() {
	for index := r.commitIndex + 1; index <= len(r.Log); index++ {
		copies := 1
		for _, match := range r.matchIndex {
			if match >= index {
				copies++
			}
		}
		// A majority is not enough for an entry of an earlier term (5.4.2).
		if r.isMajority(copies) && r.termAt(index) == r.Term {
			r.commitUpTo(index)
		}
	}
}

func (r *Raft) commitUpTo(index int) {
	for r.commitIndex < index {
		entry := r.Log[r.commitIndex]
		r.commitIndex++
		if entry.Value != nil {
			r.register = entry.Value
		}
		if entry.Request != nil && r.waiting[*entry.Request] {
			delete(r.waiting, *entry.Request)
			r.host.Answer(*entry.Request, r.register)
		}
	}
}

// Helpers

func (r *Raft) termAt(index int) int {
	if index == 0 {
		return 0
	}
	return r.Log[index-1].Term
}

func (r *Raft) hasEntry(index, term int) bool {
	return index <= len(r.Log) && r.termAt(index) == term
}

func (r *Raft) isMajority(count int) bool {
	return 2*count > len(r.peers)+1
}

func (r *Raft) resetElectionTimer() {
	r.host.SetTimer("election", electionMillis+r.host.Random(electionMillis))
}

func (r *Raft) send(to string, m Message) {
	m.Term = r.Term
	r.host.Send(to, m)
}
