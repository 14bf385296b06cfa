package main

import (
	"math/rand"
	"sync"
	"unsafe"
)

//go:linkname globalRand go.etcd.io/etcd/raft.globalRand
var globalRand unsafe.Pointer

// drawTimeoutsFrom replaces the library's private generator, which it seeds with the time.
// Everything else works without this, but then a run cannot be repeated.
func drawTimeoutsFrom(random *rand.Rand) {
	type layout struct {
		sync.Mutex
		random *rand.Rand
	}
	(*layout)(globalRand).random = random
}
