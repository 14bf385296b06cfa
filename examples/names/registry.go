// Package names keeps a registry of user names in a log, which survives a loss of power.
package names

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

// The reasons for which a request is turned away.
var (
	ErrTaken    = errors.New("the name is taken")
	ErrNotOwner = errors.New("the name is not this user's")
)

const free = "-"

// Registry is safe for use by several goroutines.
type Registry struct {
	mutex  sync.Mutex
	folder string
	log    *os.File
	owners map[string]string
}

// Open reads the log in a folder. A record without its end was torn by a crash, and is cut off.
func Open(folder string) (*Registry, error) {
	path := filepath.Join(folder, "log")
	log, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	whole := string(data[:strings.LastIndex(string(data), "\n")+1])
	if err := log.Truncate(int64(len(whole))); err != nil {
		return nil, err
	}
	r := &Registry{folder: folder, log: log, owners: map[string]string{}}
	for words := strings.Fields(whole); len(words) >= 2; words = words[2:] {
		r.set(words[0], words[1])
	}
	return r, r.syncFolder()
}

// Register gives a free name to a user.
func (r *Registry) Register(name, user string) error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if _, isTaken := r.owners[name]; isTaken {
		return ErrTaken
	}
	return r.record(name, user)
}

// Release frees a user's name.
func (r *Registry) Release(name, user string) error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.owners[name] != user {
		return ErrNotOwner
	}
	return r.record(name, free)
}

// Compact replaces the log with one that has a record for each name.
func (r *Registry) Compact() error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	path := filepath.Join(r.folder, "log.new")
	log, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	var records strings.Builder
	for name, user := range r.owners {
		fmt.Fprintln(&records, name, user)
	}
	if _, err := log.WriteString(records.String()); err != nil {
		return err
	}
	if err := log.Sync(); err != nil {
		return err
	}
	if err := os.Rename(path, filepath.Join(r.folder, "log")); err != nil {
		return err
	}
	r.log.Close()
	r.log = log
	return r.syncFolder()
}

// Close releases the log.
func (r *Registry) Close() error {
	return r.log.Close()
}

func (r *Registry) record(name, user string) error {
	if _, err := fmt.Fprintln(r.log, name, user); err != nil {
		return err
	}
	if err := r.log.Sync(); err != nil {
		return err
	}
	r.set(name, user)
	return nil
}

func (r *Registry) set(name, user string) {
	if user == free {
		delete(r.owners, name)
	} else {
		r.owners[name] = user
	}
}

func (r *Registry) syncFolder() error {
	folder, err := os.Open(r.folder)
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}
