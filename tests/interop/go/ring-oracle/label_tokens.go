package main

import (
	"hash/fnv"
	"maps"
	"slices"
	"strconv"
	"strings"
)

type labelsRequest struct {
	Tenant string              `json:"tenant"`
	Sets   []map[string]string `json:"sets"`
}

// labelTokens are the places of one label set in the ingester rings of Loki and Mimir.
type labelTokens struct {
	// Text is the label set as Loki prints it.
	Text  string `json:"text"`
	Loki  uint32 `json:"loki"`
	Mimir uint32 `json:"mimir"`
}

// hashLabels uses Go's own FNV-1, string order and quoting, on which both programs rely.
func hashLabels(request labelsRequest) (any, error) {
	sum := func(text string) uint32 {
		hash := fnv.New32()
		hash.Write([]byte(request.Tenant + text))
		return hash.Sum32()
	}
	answers := []labelTokens{}
	for _, set := range request.Sets {
		quoted, joined := []string{}, ""
		for _, name := range slices.Sorted(maps.Keys(set)) {
			quoted = append(quoted, name+"="+strconv.Quote(set[name]))
			joined += name + set[name]
		}
		text := "{" + strings.Join(quoted, ", ") + "}"
		answers = append(answers, labelTokens{text, sum(text), sum(joined)})
	}
	return answers, nil
}
