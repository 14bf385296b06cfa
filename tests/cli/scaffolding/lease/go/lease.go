// Package lease has one lease, which a reaper ends. The variable MISTAKE plants a mistake.
package lease

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"
)

const lapsed = "lapsed"

var mistake = os.Getenv("MISTAKE")

type Lease struct {
	mutex    sync.Mutex
	file     string
	value    string // the holder, or why there is none
	deadline time.Time
}

func Open(folder string) *Lease {
	l := &Lease{file: filepath.Join(folder, "lease"), deadline: time.Now().Add(time.Hour)}
	text, _ := os.ReadFile(l.file)
	l.value = string(text)
	if mistake != "no_reaper_after_restart" || !l.isHeld() {
		go func() {
			for range time.Tick(time.Minute) {
				l.reap()
			}
		}()
	}
	return l
}

func (l *Lease) isHeld() bool { return l.value != "" && l.value != lapsed }

func (l *Lease) Acquire(client string) error {
	time.Sleep(5 * time.Millisecond) // as a batch of requests would
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.isHeld() {
		return errors.New("it is held")
	}
	l.deadline = time.Now().Add(time.Hour)
	l.value = l.store(client)
	return nil
}

func (l *Lease) Release(client string) error {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.value != client {
		return errors.New("it is not yours")
	}
	l.value = l.store("")
	return nil
}

func (l *Lease) reap() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if !l.isHeld() || time.Now().Before(l.deadline) {
		return
	}
	if mistake == "reaps_unlocked" {
		l.mutex.Unlock()
		l.store(lapsed)
		l.mutex.Lock()
		l.value = lapsed
		return
	}
	l.value = l.store(lapsed)
}

func (l *Lease) store(value string) string {
	draft, _ := os.CreateTemp(filepath.Dir(l.file), "draft")
	defer draft.Close()
	draft.WriteString(value)
	if mistake != "reaper_does_not_sync" || value != lapsed {
		draft.Sync()
	}
	os.Rename(draft.Name(), l.file)
	folder, _ := os.Open(filepath.Dir(l.file))
	defer folder.Close()
	folder.Sync()
	return value
}
