// Package lines speaks version 1 of Quorate's protocol for nodes: a line of JSON in, and one out.
package lines

import (
	"encoding/json"
	"fmt"
	"io"
	"runtime/debug"
	"sync"
)

// Object is a JSON object.
type Object = map[string]any

// Event is a line from Quorate. Its Type says which other fields are set.
type Event struct {
	Type       string
	Nodes      []string
	Parameters Object // those of the spec, which Serve adds to each event
	Seed       int64
	Stored     json.RawMessage
	Node       string
	Now        int64
	From       string
	Message    json.RawMessage
	ID         int
	Action     string
	Arguments  Object
}

// Outgoing is a message with its receiver.
type Outgoing struct {
	To      string          `json:"to"`
	Message json.RawMessage `json:"message"`
}

// Reaction is all that a node has done on one event.
type Reaction struct {
	State   Object          `json:"state,omitempty"`
	Sent    []Outgoing      `json:"send,omitempty"`
	Answers []Object        `json:"answers,omitempty"`
	Store   json.RawMessage `json:"store,omitempty"`
	Panic   string          `json:"panic,omitempty"`
	mutex   sync.Mutex
}

// Send hands a message to Quorate's network.
func (r *Reaction) Send(to string, message any) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.Sent = append(r.Sent, Outgoing{to, Must(json.Marshal(message))})
}

// Answer completes a client's request.
func (r *Reaction) Answer(id int, value any) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.Answers = append(r.Answers, Object{"id": id, "value": value})
}

// Refuse tells a client that its request has had no effect, and never will have.
func (r *Reaction) Refuse(id int) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.Answers = append(r.Answers, Object{"id": id, "refused": true})
}

// Compacted reports a log whose first entries are in a snapshot, with what is known of their last.
func Compacted(dropped uint64, last Object, rest []Object) any {
	if dropped == 0 {
		return rest
	}
	return Object{"#compacted": Object{"dropped": dropped, "last": last, "rest": rest}}
}

// Host runs one node. It outlives the node's crashes, so it may keep the disk.
type Host interface {
	Handle(event Event, out *Reaction)
}

// NewHost makes the host of nodes[position].
type NewHost func(nodes []string, position int) Host

// Serve answers Quorate until the input ends. Each run gets new hosts.
func Serve(in io.Reader, out io.Writer, options Object, newHost NewHost) {
	decoder := json.NewDecoder(in)
	encoder := json.NewEncoder(out)
	hosts := map[string]Host{}
	var parameters Object
	for decoder.More() {
		var event Event
		Check(decoder.Decode(&event))
		switch event.Type {
		case "hello":
			Check(encoder.Encode(Object{"version": 1, "mode": "nodes", "options": options}))
		case "reset":
			parameters = event.Parameters
			for position, name := range event.Nodes {
				hosts[name] = newHost(event.Nodes, position)
			}
			Check(encoder.Encode(Object{}))
		default:
			event.Parameters = parameters
			Check(encoder.Encode(react(hosts[event.Node], event)))
		}
	}
}

func react(host Host, event Event) (out *Reaction) {
	defer func() {
		if cause := recover(); cause != nil {
			out = &Reaction{Panic: fmt.Sprintf("%v\n%s", cause, debug.Stack())}
		}
	}()
	out = &Reaction{}
	host.Handle(event, out)
	return out
}

// Check panics on an error.
func Check(err error) {
	if err != nil {
		panic(err)
	}
}

// Must returns the result of a call, and panics on its error.
func Must[T any](result T, err error) T {
	Check(err)
	return result
}
