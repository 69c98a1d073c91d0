module hearsay.test/differential

go 1.27.0

require github.com/hashicorp/memberlist v0.7.0
