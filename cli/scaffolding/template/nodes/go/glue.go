// Attaches the Raft to Quorate. Change this file to fit your own Raft.

package main

import (
	"encoding/json"

	"my-raft/quorate"
)

type server struct {
	context *quorate.Context
	raft    *Raft
}

// 1. Start a node, or restart it from what it has stored.
func start(context *quorate.Context) quorate.Node {
	stored := quorate.Decode[Durable](context.Stored)
	return &server{context: context, raft: NewRaft(context.Name, context.Peers, context, stored)}
}

// 2. Hand it a request: "client_request" with a value to write, or "read" without one.
func (s *server) Request(request quorate.Request) {
	value := quorate.Decode[*string](request.Arguments["value"])
	if !s.raft.Propose(request.ID, value) {
		s.context.Refuse(request.ID)
	}
}

// 3. Report its share of the spec's variables.
func (s *server) State() map[string]any {
	log := []any{}
	for _, entry := range s.raft.Log {
		log = append(log, map[string]any{"term": entry.Term, "value": entry.Value})
	}
	return map[string]any{
		"current_term": s.raft.Term,
		"voted_for":    s.raft.VotedFor,
		"role":         s.raft.role,
		"log":          log,
		"commit_index": s.raft.commitIndex,
		"next_index":   s.raft.nextIndex,
		"match_index":  s.raft.matchIndex,
	}
}

func (s *server) Receive(from string, message json.RawMessage) {
	s.raft.Receive(from, quorate.Decode[Message](message))
}

func (s *server) Timeout(timer string) {
	s.raft.Timeout(timer)
}

func main() {
	quorate.Serve(start, map[string]any{"answers": "register"})
}
