package quorate

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"testing"
)

// Spec is what the generated file says about a spec.
type Spec struct {
	Runs       string   // the file of saved runs
	Campaign   []string // the arguments of quorate
	WithStates []string // the actions that are told the spec's states
}

// Test replays each saved run as a subtest, and then has Quorate run its campaign.
// If Quorate has started this process, it takes Quorate's steps instead.
func Test(t *testing.T, spec Spec, options Options, start Start) {
	if os.Getenv(channelVariable) != "" {
		serve(t, spec, options, start)
		return
	}
	type run struct {
		Name, Note string
		Lines      []savedLine
	}
	saved := Decode[struct {
		Inputs []string
		Runs   []run
	}](must(os.ReadFile(spec.Runs)))
	for _, r := range saved.Runs {
		p := newPlayer(t, options, start) // A bubble may end after the subtest.
		t.Run(r.Name, func(t *testing.T) {
			t.Log(r.Note)
			for first := 0; !replay(t, r.Lines, p, first); first++ {
				t.Log("The code declines a first state, and gets the next.")
			}
		})
	}
	t.Run("campaign", func(t *testing.T) { campaign(t, spec, saved.Inputs) })
}

const (
	onlySaved = "only the saved runs were tested, since Quorate is not installed or is off"
	missing   = "Quorate is not on the PATH, but CI is set. " +
		"Install it, or set QUORATE to the empty string to test only the saved runs"
)

func campaign(t *testing.T, spec Spec, inputs []string) {
	command, isSet := os.LookupEnv("QUORATE")
	if !isSet {
		for _, folder := range filepath.SplitList(os.Getenv("PATH")) {
			dependOn(filepath.Join(folder, "quorate"))
		}
		command, _ = exec.LookPath("quorate")
	}
	if command == "" {
		if !isSet && os.Getenv("CI") != "" {
			t.Fatal(missing)
		}
		fmt.Println(onlySaved)
		if !isSet {
			tellTerminal(t.Name() + ": " + onlySaved)
		}
		t.Skip(onlySaved)
	}
	if inputs == nil { // Older saved runs list none.
		inputs = []string{spec.Campaign[1]}
	}
	for _, file := range append(inputs, command) {
		dependOn(file)
	}
	_ = os.Getenv("QUORATE_COUNTS") // Go also notes the variables that a test reads.
	process := exec.Command(command, spec.Campaign...)
	process.Stderr = os.Stderr // its progress and its errors
	output, err := process.Output()
	if err != nil {
		t.Fatalf("quorate: %v\n%s", err, output)
	}
	fmt.Printf("%s", output)
}

// dependOn keeps `go test` from reusing a pass after a file has changed, come or gone.
// Go ignores a path that does not begin with the module's folder, so this one always does.
func dependOn(file string) {
	here := must(os.Getwd())
	if relative, err := filepath.Rel(here, file); err == nil {
		file = relative
	}
	_, _ = os.Stat(here + string(filepath.Separator) + file)
}

// tellTerminal writes past `go test ./...`, which hides the output of a package that passes.
func tellTerminal(text string) {
	if terminal, err := os.OpenFile("/dev/tty", os.O_WRONLY, 0); err == nil {
		defer terminal.Close()
		fmt.Fprintln(terminal, text)
	}
}

type savedLine struct {
	line
	Text      string
	Forbidden bool
	Changes   json.RawMessage
	Result    json.RawMessage
	Outcomes  []outcome
	More      bool      // The spec has further outcomes.
	Further   []float64 // seconds that pass while the state stays the same
	Told      []Step    // the spec's states for the glue, after each outcome of the previous line
}

// outcome is a state that the spec allows after a line. The first is the planned one.
type outcome struct {
	From            []int // the outcomes of the previous line that lead here
	State           State // for the glue, if this is a first state
	Differs, Result json.RawMessage
}

const leaves = "the code may have chosen a state from which this run does not go on"

// replay takes the code through a run. It returns false if the code declines the first state with
// that number, and there is a further one.
func replay(t *testing.T, lines []savedLine, p *player, first int) bool {
	ask := func(l line) object { return exactly[object](encode(p.answer(l, func() {}))) }
	folder := t.TempDir()
	planned := State{}
	possible := []int{0} // the outcomes that fit all that the glue has shown
	steps := ""
	var shown any
	leave := func() {
		ask(line{Type: "close"})
		t.Skipf("after these steps:\n%s%s", steps, leaves)
	}
	for _, l := range lines {
		l.Folder = folder
		if l.Outcomes == nil {
			l.Outcomes = []outcome{{From: []int{0}, State: l.State, Result: l.Result}}
		}
		if l.Type == "close" {
			possible = []int{0}
		}
		if !l.goesOnFrom(possible) {
			leave()
		}
		isBegin := l.Type == "begin"
		if isBegin {
			l.State = l.Outcomes[first].State
		}
		if l.Told != nil && possible[0] != 0 {
			told := l.Told[possible[0]]
			l.Choices, l.Before, l.After = told.Choices, told.Before, told.After
		}
		steps += l.Text
		answer := ask(l.line)
		for _, seconds := range l.Further {
			if reflect.DeepEqual(answer["state"], shown) {
				l.Seconds = seconds
				answer = ask(l.line)
			}
		}
		shown = answer["state"]
		isRefused := answer["refuse"] != nil
		if isRefused && isBegin && first+1 < len(l.Outcomes) {
			ask(line{Type: "close"})
			return false
		}
		if isRefused && l.Forbidden {
			answer = ask(line{Type: "project"})
		}
		update(planned, l.Changes)
		var problem string
		if possible, problem = l.fitting(answer, planned, possible); possible == nil {
			if l.More && (answer["state"] != nil || isRefused && isBegin) {
				leave()
			}
			t.Fatalf("after these steps:\n%s%s", steps, problem)
		}
	}
	return true
}

// goesOnFrom tells if the line can be taken, in whichever of some outcomes the code is.
func (l savedLine) goesOnFrom(possible []int) bool {
	isStuck := func(source int) bool {
		return !some(l.Outcomes, func(o outcome) bool { return has(o.From, source) })
	}
	return !some(possible, isStuck)
}

// fitting returns the outcomes that explain an answer, and the problem with the first of the others.
func (l savedLine) fitting(answer object, planned State, possible []int) (next []int, problem string) {
	for number, o := range l.Outcomes {
		if !some(o.From, func(source int) bool { return has(possible, source) }) {
			continue
		}
		expected := State{}
		for name, value := range planned {
			expected[name] = value
		}
		update(expected, o.Differs)
		l.Result = o.Result
		if own := difference(l, answer, expected); own == "" {
			next = append(next, number)
		} else if problem == "" {
			problem = own
		}
	}
	return next, problem
}

func update(state State, changes json.RawMessage) {
	for name, value := range exactly[State](changes) {
		state[name] = value
	}
}

func has(numbers []int, number int) bool {
	return some(numbers, func(other int) bool { return other == number })
}

// exactly decodes JSON, if there is any, without rounding its numbers.
func exactly[T any](text json.RawMessage) (value T) {
	if text == nil {
		return value
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	err := decoder.Decode(&value)
	return must(value, err)
}

func difference(l savedLine, answer object, expected State) string {
	for _, key := range []string{"panic", "hang", "refuse"} {
		if answer[key] != nil {
			return fmt.Sprintf("the code fails (%s): %s", key, answer[key])
		}
	}
	if l.Result != nil && !fits(answer["result"], exactly[any](l.Result)) {
		return fmt.Sprintf("the code returns %s, but the spec %s", encode(answer["result"]), l.Result)
	}
	state, _ := answer["state"].(object)
	isBlind := l.Type == "begin"
	for name, shown := range state {
		isBlind = isBlind && reflect.DeepEqual(shown, Ignore)
		if want, exists := expected[name]; !exists || !fits(shown, want) {
			return fmt.Sprintf("%s is %s in the code, but %s in the spec", name, encode(shown), encode(want))
		}
	}
	if isBlind {
		return "the glue shows no variable"
	}
	return ""
}

// fits tells if a value is a way to write the spec's. "#any" lists spellings, and "#set" elements.
func fits(shown, want any) bool {
	fields, isObject := shown.(object)
	items, isList := shown.([]any)
	if fields["#ignore"] != nil {
		return true
	}
	switch want := want.(type) {
	case object:
		if spellings, ok := want["#any"].([]any); ok {
			return some(spellings, func(spelling any) bool { return fits(shown, spelling) })
		}
		if elements, ok := want["#set"].([]any); ok {
			isExtra := func(x any) bool { return !some(elements, func(y any) bool { return fits(x, y) }) }
			isAbsent := func(y any) bool { return !some(items, func(x any) bool { return fits(x, y) }) }
			return isList && !some(items, isExtra) && !some(elements, isAbsent)
		}
		for name := range want {
			field, exists := fields[name]
			isObject = isObject && exists && fits(field, want[name])
		}
		return isObject && len(fields) == len(want)
	case []any:
		if isObject { // A sequence is a function on 1..n.
			numbered := object{}
			for i, item := range want {
				numbered[fmt.Sprint(i+1)] = item
			}
			return fits(shown, numbered)
		}
		for i := range want {
			isList = isList && i < len(items) && fits(items[i], want[i])
		}
		return isList && len(items) == len(want)
	}
	return !isObject && !isList && shown == want
}

func some[T any](items []T, test func(T) bool) bool {
	for _, item := range items {
		if test(item) {
			return true
		}
	}
	return false
}
