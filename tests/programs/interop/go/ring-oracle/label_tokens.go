package main

import (
	"hash/fnv"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"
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

// listUnprintable returns the inclusive ranges of code points that strconv.Quote escapes. Unassigned ones are listed
// separately, because a later Unicode version can make them printable.
func listUnprintable(struct{}) (any, error) {
	ranges := map[string][][2]rune{}
	for code := rune(0); code <= unicode.MaxRune; code++ {
		if strconv.IsPrint(code) {
			continue
		}
		kind := "unassigned"
		if unicode.In(code, unicode.Cc, unicode.Cf, unicode.Co, unicode.Cs, unicode.Z, unicode.Noncharacter_Code_Point) {
			kind = "unprintable"
		}
		if list := ranges[kind]; len(list) > 0 && list[len(list)-1][1] == code-1 {
			list[len(list)-1][1] = code
		} else {
			ranges[kind] = append(list, [2]rune{code, code})
		}
	}
	return map[string]any{"version": unicode.Version, "ranges": ranges}, nil
}
