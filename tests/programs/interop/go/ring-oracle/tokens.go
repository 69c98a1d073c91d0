package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/grafana/dskit/ring"
)

type tokensRequest struct {
	Lists []tokenList `json:"lists"`
}

type tokenList struct {
	Generator string `json:"generator"`
	// In decimal: JSON's numbers are not wide enough.
	Seed     string   `json:"seed"`
	Instance string   `json:"instance"`
	Zone     string   `json:"zone"`
	Zones    []string `json:"zones"`
	Count    int      `json:"count"`
	Taken    []uint32 `json:"taken"`
}

// generateTokens makes several lists.
func generateTokens(request tokensRequest) (any, error) {
	lists := make([]ring.Tokens, len(request.Lists))
	for index, wanted := range request.Lists {
		generator, err := wanted.generator()
		if err != nil {
			return nil, err
		}
		lists[index] = generator.GenerateTokens(wanted.Count, wanted.Taken)
	}
	return lists, nil
}

func (l tokenList) generator() (ring.TokenGenerator, error) {
	switch l.Generator {
	case "random":
		seed, err := strconv.ParseInt(l.Seed, 10, 64)
		return ring.NewRandomTokenGeneratorWithSeed(seed), err
	case "spread-minimizing":
		return ring.NewSpreadMinimizingTokenGenerator(l.Instance, l.Zone, l.Zones, false)
	}
	return nil, fmt.Errorf("unknown generator %q", l.Generator)
}

type tokensFileRequest struct {
	Text string `json:"text"`
}

// passThroughTokensFile reads the content of a tokens file and writes its own of the same tokens.
func passThroughTokensFile(request tokensFileRequest) (any, error) {
	folder, err := os.MkdirTemp("", "tokens")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(folder)
	path := filepath.Join(folder, "tokens")
	if err := os.WriteFile(path, []byte(request.Text), 0o600); err != nil {
		return nil, err
	}
	tokens, err := ring.LoadTokensFromFile(path)
	if err != nil {
		return nil, err
	}
	if err := tokens.StoreToFile(path); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(path)
	return string(text), err
}
