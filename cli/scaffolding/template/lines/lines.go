// Package quorate attaches code to Quorate. It fits any spec: keep it as it is.
package quorate

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"
)

// channelVariable is set when Quorate has started this process. It names a folder with two pipes.
const channelVariable = "QUORATE_CHANNEL"

type object = map[string]any

// channel carries version 1 of Quorate's JSON lines.
type channel struct {
	input  *json.Decoder
	output *json.Encoder
	mutex  sync.Mutex
}

// openChannel uses Quorate's pipes, so that the code may print, or else the standard streams.
func openChannel() *channel {
	input, output := os.Stdin, os.Stdout
	if folder := os.Getenv(channelVariable); folder != "" {
		input = must(os.Open(filepath.Join(folder, "questions")))
		output = must(os.OpenFile(filepath.Join(folder, "answers"), os.O_WRONLY, 0))
	}
	return &channel{input: json.NewDecoder(input), output: json.NewEncoder(output)}
}

// receive reads the next line, and returns false at the end of the input.
func (c *channel) receive(line any) bool {
	err := c.input.Decode(line)
	if err != nil && err != io.EOF {
		log.Fatal(err)
	}
	return err == nil
}

func (c *channel) send(answer any) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if err := c.output.Encode(answer); err != nil {
		log.Fatal(err)
	}
}

// Decode reads a message, an argument or a stored value. One that is absent gives the zero value.
func Decode[T any](data json.RawMessage) T {
	var value T
	if len(data) > 0 {
		if err := json.Unmarshal(data, &value); err != nil {
			panic(err)
		}
	}
	return value
}

// encode runs at once, so that a later change by the code cannot reach the value.
func encode(value any) json.RawMessage {
	return must(json.Marshal(value))
}

// describe gives the text of a panic. Call it in the deferred function that has recovered.
func describe(cause any) string {
	return fmt.Sprintf("panic: %v\n%s", cause, debug.Stack())
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
