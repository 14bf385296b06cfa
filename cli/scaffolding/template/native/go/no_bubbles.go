// This file fits any spec: keep it as it is.

//go:build !go1.25

package quorate

import "testing"

func inBubble(*testing.T, func()) { panic("this Go has no testing/synctest") }

func awaitRest() {}
