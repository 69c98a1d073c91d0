module hearsay.test/expansion-oracle

go 1.25.0

require github.com/drone/envsubst v1.0.3
