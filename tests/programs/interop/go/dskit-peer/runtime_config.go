package main

import (
	"context"
	"io"
	"time"

	"github.com/go-kit/log"
	"github.com/grafana/dskit/kv"
	"github.com/grafana/dskit/runtimeconfig"
	"github.com/grafana/dskit/services"
	"github.com/prometheus/client_golang/prometheus"
	"go.yaml.in/yaml/v3"
)

type runtimeValues struct {
	Overrides map[string]any        `yaml:"overrides"`
	Multi     kv.MultiRuntimeConfig `yaml:"multi_kv_config"`
}

// readRuntimeConfig loads files with dskit's manager. Like the loaders of Mimir and Loki, this one rejects unknown
// keys.
func readRuntimeConfig(ctx context.Context, files []string) (any, error) {
	load := func(merged io.Reader) (any, error) {
		var values runtimeValues
		decoder := yaml.NewDecoder(merged)
		decoder.KnownFields(true)
		err := decoder.Decode(&values)
		return values.Multi, err
	}
	config := runtimeconfig.Config{LoadPath: files, ReloadPeriod: time.Hour, Loader: load}
	manager, err := runtimeconfig.New(config, "peer", prometheus.NewRegistry(), log.NewNopLogger())
	if err != nil {
		return nil, err
	}
	if err := services.StartAndAwaitRunning(ctx, manager); err != nil {
		return nil, err
	}
	defer manager.StopAsync()
	multi, result := manager.GetConfig().(kv.MultiRuntimeConfig), map[string]any{}
	if multi.PrimaryStore != "" {
		result["primary"] = multi.PrimaryStore
	}
	if multi.Mirroring != nil {
		result["mirror"] = *multi.Mirroring
	}
	return result, nil
}
