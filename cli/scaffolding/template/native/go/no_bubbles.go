// This file fits any spec: keep it as it is.

//go:build !go1.25

package quorate

import "testing"

const hasBubbles = false

func inBubble(*testing.T, func()) {}

func awaitRest() {}
