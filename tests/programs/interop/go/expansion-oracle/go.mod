module hearsay.test/expansion-oracle

go 1.27.0

require github.com/drone/envsubst v1.0.3
