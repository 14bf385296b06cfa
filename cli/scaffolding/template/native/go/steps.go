package quorate

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// State has the spec's variables by name. A slice stands for a set or a sequence, and a map for a
// function. A variable that is left out is not compared.
type State = map[string]any

// Ignore stands for a variable, or a part of one, that the glue cannot see.
var Ignore = State{"#ignore": true}

// Require refuses a step unless a condition holds. Any other error refuses a step too.
func Require(condition bool) error {
	if !condition {
		return errors.New("the code declines")
	}
	return nil
}

// Options say how the code may be tested.
type Options struct {
	// Concurrent lets steps overlap, so the glue's methods must be safe for that too.
	Concurrent bool
	// Clock runs the glue and the code in a bubble of testing/synctest, whose time passes only when
	// Quorate lets it. That needs Go 1.25, and code that uses no sockets.
	Clock bool
	// Trusted has the actions that the code need not refuse, each with the reason.
	Trusted map[string]string
	// KeepsPower makes a crash end only the process, so that unsynced writes survive.
	KeepsPower bool
	// Zeros lets a file end in zeros after a loss of power.
	Zeros bool
}

// Run is one run of the code, from its first start to the end of the steps.
type Run struct {
	// Flaws are the mistakes that the user has switched on.
	Flaws []string
	// Initial is the spec's first state.
	Initial State

	folder   string
	cleanups []func()
	player   *player
	clock    *clock // with the option Clock
}

// Folder returns a folder whose files survive a crash, as far as they are synced. It is empty at
// first. With several nodes, give each the folder with its name in the spec.
func (r *Run) Folder(name string) string {
	path := filepath.Join(r.folder, strings.ReplaceAll(name, "/", "-"))
	return must(path, os.MkdirAll(path, 0o700))
}

// Sent says that the code has just sent a message, after which no crash may undo the step.
func (r *Run) Sent() {
	r.player.sent()
}

// Cleanup has a function called at the end of the run.
func (r *Run) Cleanup(release func()) {
	r.cleanups = append(r.cleanups, release)
}

func (r *Run) end() {
	if r == nil {
		return
	}
	r.within(func() {
		for last := len(r.cleanups) - 1; last >= 0; last-- {
			r.cleanups[last]()
		}
	})
	if r.clock != nil {
		r.clock.stop()
	}
}

// Step is a step of the spec. Read After only to learn what it chooses, and never copy from it.
type Step struct {
	Action        string
	Arguments     map[string]json.RawMessage
	Choices       []any
	Before, After State
}

// Session is the glue in one run. Apply calls its second argument just before the glue.
type Session struct {
	Apply   func(Step, func()) (any, error)
	Project func() State
}

// Start makes the session of a run.
type Start func(run *Run, constants json.RawMessage) (Session, error)

type line struct {
	Step
	Type, Folder string
	ID           int
	Alone        bool
	Project      bool
	Seconds      float64
	Flaws        []string
	Constants    json.RawMessage
	State        State
	Steps        []line
}

// player answers the lines of the mode "steps", from Quorate or from a saved run.
type player struct {
	t        *testing.T
	hasClock bool
	start    Start
	send     func(any)
	setup    line
	run      *Run
	session  Session
	launched atomic.Int32 // the steps under way whose messages Quorate wants to hear of
	mayJoin  atomic.Bool  // Further steps may begin before those have ended.
}

func newPlayer(t *testing.T, options Options, start Start) *player {
	return &player{t: t, hasClock: options.Clock, start: start, setup: line{Seconds: 10}}
}

func serve(t *testing.T, spec Spec, options Options, start Start) {
	pipes := openChannel()
	p := newPlayer(t, options, start)
	p.send = pipes.send
	var running sync.WaitGroup
	for l := (line{}); pipes.receive(&l); l = (line{}) {
		switch {
		case l.Type == "hello":
			pipes.send(greeting(spec, options))
		case l.Type == "overlap":
			p.launch(l.Steps, &running)
		case l.ID != 0:
			p.launch([]line{l}, &running)
		default:
			running.Wait()
			p.mayJoin.Store(false)
			pipes.send(p.answer(l, func() {}))
		}
	}
}

func greeting(spec Spec, options Options) object {
	return object{"version": 1, "mode": "steps", "options": object{
		"plain":       true,
		"with_states": spec.WithStates,
		"concurrent":  options.Concurrent,
		"clock":       options.Clock,
		"trusted":     options.Trusted,
		"power_loss":  !options.KeepsPower,
		"zeros":       options.Zeros,
	}}
}

// launch begins steps at the same moment, each in a goroutine.
func (p *player) launch(steps []line, running *sync.WaitGroup) {
	var absent atomic.Int32
	absent.Store(int32(len(steps)))
	together := func() { // It spins, so that the steps are on different cores when they begin.
		absent.Add(-1)
		for spins := 0; absent.Load() > 0 && spins < 1_100_000; spins++ {
			if spins > 1_000_000 {
				runtime.Gosched()
			}
		}
	}
	p.mayJoin.Store(!steps[0].Alone)
	running.Add(len(steps))
	p.launched.Add(int32(len(steps)))
	for _, step := range steps {
		go func(step line) {
			defer running.Done()
			answer := p.answer(step, together)
			answer["id"] = step.ID
			p.launched.Add(-1)
			p.send(answer)
		}(step)
	}
}

// answer handles a line, and turns a panic or a hang into its answer.
func (p *player) answer(l line, together func()) object {
	seconds := p.setup.Seconds
	done := make(chan object, 1)
	go func() {
		defer func() {
			if cause := recover(); cause != nil {
				done <- object{"panic": string(described(cause))}
			}
		}()
		done <- p.handle(l, together)
	}()
	// Ticks are counted in place of seconds, so that a pause in a debugger is no hang.
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	for ticks := 0.0; ticks < 10*seconds; ticks++ {
		select {
		case answer := <-done:
			return answer
		case <-ticker.C:
		}
	}
	hang := fmt.Sprintf("no answer within %g s", seconds)
	if p.hasClock {
		hang += ", with the option Clock, whose time stops while a goroutine waits for a socket or a mutex"
	}
	return object{"hang": hang + "\n" + stacks()}
}

func (p *player) handle(l line, together func()) object {
	answer := object{}
	var err error
	switch l.Type {
	case "start":
		p.setup = l
	case "begin":
		p.run = &Run{Flaws: p.setup.Flaws, Initial: l.State, folder: p.setup.Folder, player: p}
		if p.hasClock {
			p.run.startClock()
		}
		p.run.within(func() { p.session, err = p.start(p.run, p.setup.Constants) })
	case "apply":
		p.run.within(func() {
			var result any
			if result, err = p.session.Apply(l.Step, together); err == nil {
				answer["result"] = encode(plain(reflect.ValueOf(result)))
			}
		})
	case "advance":
		together()
		p.run.requireClock()
		p.run.clock.advance(time.Duration(math.Round(l.Seconds*1000)) * time.Millisecond)
	case "close":
		p.run.end()
		p.run = nil
	}
	if err != nil {
		answer["refuse"] = err.Error()
	}
	if l.Type == "project" || (l.Project && err == nil) {
		if p.hasClock {
			p.run.clock.advance(0)
		}
		p.run.within(func() { answer["state"] = encode(plain(reflect.ValueOf(p.session.Project()))) })
	}
	return answer
}

func (p *player) sent() {
	if p.launched.Load() > 0 {
		p.send(object{"sent": true})
	}
}

// plain makes a nil slice or map an empty one, which encoding/json would write as null.
func plain(value reflect.Value) any {
	if !value.IsValid() {
		return nil
	}
	if _, ok := value.Interface().(json.Marshaler); ok {
		return value.Interface()
	}
	switch value.Kind() {
	case reflect.Interface:
		return plain(value.Elem())
	case reflect.Slice:
		items := make([]any, value.Len())
		for i := range items {
			items[i] = plain(value.Index(i))
		}
		return items
	case reflect.Map:
		entries := object{}
		for _, key := range value.MapKeys() {
			entries[fmt.Sprint(key)] = plain(value.MapIndex(key))
		}
		return entries
	}
	return value.Interface()
}

// stacks shows all goroutines, first those that take a step.
func stacks() string {
	buffer := make([]byte, 1<<20)
	all := strings.Split(string(buffer[:runtime.Stack(buffer, true)]), "\n\n")
	isStep := func(i int) bool { return strings.Contains(all[i], "(*player).handle") }
	sort.SliceStable(all, func(i, j int) bool { return isStep(i) && !isStep(j) })
	return strings.Join(all, "\n\n")
}
