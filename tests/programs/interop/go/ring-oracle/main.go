// What the rings of dskit answer: questions on standard input, one JSON object a line, answers on standard output. The
// real library, pinned in go.mod. Each topic is a file of its own and adds its command to the table.
package main

import (
	"encoding/json"
	"fmt"

	"hearsay.test/lines"
)

// commands by name. Each is given the whole line and reads its own fields of it. Lines are answered at the same time.
var commands = map[string]func(line json.RawMessage) (any, error){
	"instance-ring":         askedOf(askInstanceRing),
	"merge-rings":           askedOf(mergeRings),
	"partition-ring":        askedOf(askPartitionRing),
	"merge-partition-rings": askedOf(mergePartitionRings),
	"requests":              askedOf(playScenes),
	"label-tokens":          askedOf(hashLabels),
	"unprintable":           askedOf(listUnprintable),
	"tokens":                askedOf(generateTokens),
	"tokens-file":           askedOf(passThroughTokensFile),
}

func main() {
	voice := lines.NewVoice()
	voice.Say(map[string]any{"event": "ready"})
	lines.Serve(voice, func(line json.RawMessage) (any, error) {
		var request struct {
			Command string `json:"command"`
		}
		if err := json.Unmarshal(line, &request); err != nil {
			return nil, err
		}
		answer, known := commands[request.Command]
		if !known {
			return nil, fmt.Errorf("unknown command %q", request.Command)
		}
		return answer(line)
	})
}

// askedOf makes a command of a function that wants its fields as a struct.
func askedOf[R any](answer func(R) (any, error)) func(json.RawMessage) (any, error) {
	return func(line json.RawMessage) (any, error) {
		var request R
		if err := json.Unmarshal(line, &request); err != nil {
			return nil, err
		}
		return answer(request)
	}
}
