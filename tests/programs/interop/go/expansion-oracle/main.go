// Command expansion-oracle expands each argument with the environment, and prints the results as JSON: with
// drone/envsubst, where null stands for an error, and with the standard library.
package main

import (
	"encoding/json"
	"log"
	"os"

	"github.com/drone/envsubst"
)

type result struct {
	Envsubst *string `json:"envsubst"`
	Standard string  `json:"standard"`
}

func main() {
	results := map[string]result{}
	for _, text := range os.Args[1:] {
		each := result{Standard: os.ExpandEnv(text)}
		if expanded, err := envsubst.EvalEnv(text); err == nil {
			each.Envsubst = &expanded
		}
		results[text] = each
	}
	if err := json.NewEncoder(os.Stdout).Encode(results); err != nil {
		log.Fatal(err)
	}
}
