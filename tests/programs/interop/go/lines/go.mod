module hearsay.test/lines

go 1.27.0
