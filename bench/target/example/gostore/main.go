// Gostore shows how to make a Go library a store of the lab. To measure your own, replace
// filestore.Open with a function like it.
package main

import (
	"log"
	"os"

	"commitlab/bench/target"
	"commitlab/bench/target/filestore"
)

func main() {
	if err := target.Serve(os.Stdin, os.Stdout, filestore.Open); err != nil {
		log.Fatal(err)
	}
}
