// This file fits any spec: keep it as it is.

//go:build go1.25

package quorate

import (
	"testing"
	"testing/synctest"
)

func inBubble(t *testing.T, work func()) {
	synctest.Test(t, func(*testing.T) { work() })
}

func awaitRest() { synctest.Wait() }
