package lines

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"regexp"
	"sort"
	"syscall"
	"time"
)

const childVariable = "QUORATE_GO_NODE"

// With the tag faketime, the runtime puts this header before each write to descriptors 1 and 2.
const (
	headerStart = "\x00\x00PB"
	headerSize  = 16
)

var panicStart = regexp.MustCompile(`(?m)^(panic|fatal error): `)

// Concurrent is a node with its own goroutines and timers.
type Concurrent interface {
	// Handle runs in a new goroutine, and may block. The first event is "start", with Nodes.
	// The node may go on using out: what it adds belongs to the event that is then under way.
	Handle(event Event, out *Reaction)
	// Report is called while all goroutines are blocked. The next life gets durable as Stored.
	Report() (state Object, durable any)
}

// ServeConcurrent runs each life of a node in a process of its own. Build with -tags=faketime.
//
// The clock of such a process advances only while all its goroutines are blocked, and a wait for
// input does not count. So a node stands still between its events, as the protocol demands.
func ServeConcurrent(options Object, node Concurrent) {
	if os.Getenv(childVariable) != "" {
		live(node, os.NewFile(3, "the node's end"))
		return
	}
	out := os.NewFile(uintptr(Must(syscall.Dup(1))), "stdout without headers")
	syscall.CloseOnExec(int(out.Fd()))
	processes := map[int]*process{}
	Serve(os.Stdin, out, options, func(nodes []string, position int) Host {
		if earlier := processes[position]; earlier != nil {
			earlier.kill()
		}
		processes[position] = &process{nodes: nodes}
		return processes[position]
	})
}

func live(node Concurrent, link io.ReadWriter) {
	decoder := json.NewDecoder(link)
	encoder := json.NewEncoder(link)
	var out Reaction
	origin := time.Now()
	for decoder.More() {
		var event Event
		Check(decoder.Decode(&event))
		time.Sleep(time.Duration(event.Now)*time.Millisecond - time.Since(origin))
		settle()
		go node.Handle(event, &out)
		settle()
		state, durable := node.Report()
		out.State = state
		out.Store = Must(json.Marshal(durable))
		// The order among receivers often comes from the iteration of a map, which is random.
		sort.SliceStable(out.Sent, func(i, j int) bool { return out.Sent[i].To < out.Sent[j].To })
		Check(encoder.Encode(&out))
		out = Reaction{}
	}
}

// settle returns once no other goroutine can run, since only then does the clock advance.
func settle() {
	time.Sleep(time.Nanosecond)
}

// process is the Host of a Concurrent node.
type process struct {
	nodes     []string
	child     *exec.Cmd
	link      *os.File
	reactions *json.Decoder
	errors    *os.File
}

func (p *process) Handle(event Event, out *Reaction) {
	switch event.Type {
	case "crash":
		p.kill()
		return
	case "start":
		p.start()
		event.Nodes = p.nodes
	}
	if json.NewEncoder(p.link).Encode(event) != nil || p.reactions.Decode(out) != nil {
		Must(p.errors.Seek(0, io.SeekStart))
		out.Panic = lastWords(Must(io.ReadAll(p.errors)))
		p.kill()
	}
}

func (p *process) start() {
	p.kill()
	p.errors = Must(os.CreateTemp("", "quorate-"))
	Check(os.Remove(p.errors.Name()))
	p.child = exec.Command(Must(os.Executable()), os.Args[1:]...)
	// Parallel threads and the garbage collector would change the order of the goroutines.
	p.child.Env = append(os.Environ(), childVariable+"=1", "GOMAXPROCS=1", "GOGC=off", "GOMEMLIMIT=256MiB")
	p.child.Stderr = p.errors
	// These sockets block. With the tag faketime, nothing would wake a goroutine that polls a pipe.
	ends := Must(syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0))
	syscall.CloseOnExec(ends[0])
	syscall.CloseOnExec(ends[1])
	theirs := os.NewFile(uintptr(ends[0]), "the node's end")
	defer theirs.Close()
	p.child.ExtraFiles = []*os.File{theirs}
	p.link = os.NewFile(uintptr(ends[1]), "the host's end")
	p.reactions = json.NewDecoder(p.link)
	Check(p.child.Start())
}

func (p *process) kill() {
	if p.child != nil {
		_ = p.child.Process.Kill() // It may have died already.
		_ = p.child.Wait()
		p.link.Close()
		p.errors.Close()
		p.child = nil
	}
}

// lastWords extracts the panic from the error output of a dead process.
func lastWords(framed []byte) string {
	var text []byte
	for len(framed) > 0 {
		if len(framed) >= headerSize && bytes.HasPrefix(framed, []byte(headerStart)) {
			framed = framed[headerSize:]
		} else {
			text = append(text, framed[0])
			framed = framed[1:]
		}
	}
	if found := panicStart.FindIndex(text); found != nil {
		return string(text[found[0]:])
	}
	return "the node's process has ended\n" + string(text)
}
