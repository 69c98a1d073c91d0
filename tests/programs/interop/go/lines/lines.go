// Package lines is how a peer talks with the harness: one JSON object a line in, one JSON object a line out.
package lines

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
)

// MaxLineBytes bounds one line from the harness.
const MaxLineBytes = 64 << 20

// maxQueuedLines bounds the lines that wait for the harness to read them. Queue blocks beyond it.
const maxQueuedLines = 1 << 16

// Voice writes lines to standard output, in order.
type Voice struct {
	queue chan queuedLine
}

type queuedLine struct {
	fields  map[string]any
	written chan struct{}
}

// NewVoice makes the one voice of a process. A harness that is gone ends the process.
func NewVoice() *Voice {
	v := &Voice{queue: make(chan queuedLine, maxQueuedLines)}
	go func() {
		out := json.NewEncoder(os.Stdout)
		for line := range v.queue {
			if err := out.Encode(line.fields); err != nil {
				os.Exit(1)
			}
			close(line.written)
		}
	}()
	return v
}

// Say writes one line and waits for the write, so that the line survives an exit or a panic.
func (v *Voice) Say(line map[string]any) { <-v.Queue(line) }

// Queue writes one line without waiting for the harness, and returns a channel that is closed after the write. The
// caller must not modify the line afterwards.
func (v *Voice) Queue(line map[string]any) <-chan struct{} {
	written := make(chan struct{})
	v.queue <- queuedLine{line, written}
	return written
}

// Write turns a library's log into events, so that a test can ask whether it complained.
func (v *Voice) Write(text []byte) (int, error) {
	for _, line := range bytes.Split(bytes.TrimSpace(text), []byte("\n")) {
		v.Say(map[string]any{"event": "log", "line": string(line)})
	}
	return len(text), nil
}

// Serve answers requests, each in its own goroutine, until standard input ends.
func Serve[R any](v *Voice, do func(R) (any, error)) {
	scanner := bufio.NewScanner(os.Stdin)
	scanner.Buffer(nil, MaxLineBytes)
	for scanner.Scan() {
		var envelope struct {
			ID int `json:"id"`
		}
		var request R
		line := scanner.Bytes()
		if err := json.Unmarshal(line, &envelope); err != nil {
			Fail(err)
		}
		if err := json.Unmarshal(line, &request); err != nil {
			Fail(err)
		}
		go func() {
			result, err := do(request)
			reply := map[string]any{"id": envelope.ID, "result": result}
			if err != nil {
				reply["error"] = err.Error()
			}
			v.Say(reply)
		}()
	}
}

// Fail ends the process with an error.
func Fail(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}
