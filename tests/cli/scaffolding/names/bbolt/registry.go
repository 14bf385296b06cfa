// Package names is the registry of examples/names on bbolt. With MISTAKE set, it never syncs.
package names

import (
	"errors"
	"os"
	"path/filepath"
	"sync"

	bolt "go.etcd.io/bbolt"
)

var bucket = []byte("owners")

type Registry struct {
	mutex  sync.Mutex
	db     *bolt.DB
	owners map[string]string
}

func Open(folder string) (*Registry, error) {
	options := bolt.Options{NoSync: os.Getenv("MISTAKE") != ""}
	db, err := bolt.Open(filepath.Join(folder, "db"), 0o600, &options)
	if err != nil {
		return nil, err
	}
	r := &Registry{db: db, owners: map[string]string{}}
	parent, err := os.Open(folder)
	if err != nil {
		return nil, err
	}
	defer parent.Close()
	if err := parent.Sync(); err != nil {
		return nil, err
	}
	return r, db.Update(func(tx *bolt.Tx) error {
		owners, err := tx.CreateBucketIfNotExists(bucket)
		if err != nil {
			return err
		}
		return owners.ForEach(func(name, user []byte) error {
			r.owners[string(name)] = string(user)
			return nil
		})
	})
}

func (r *Registry) Register(name, user string) error { return r.change(name, "", user) }
func (r *Registry) Release(name, user string) error  { return r.change(name, user, "") }
func (r *Registry) Compact() error                   { return nil }
func (r *Registry) Close() error                     { return r.db.Close() }

func (r *Registry) change(name, old, user string) error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.owners[name] != old {
		return errors.New("it has another owner")
	}
	return r.db.Update(func(tx *bolt.Tx) error {
		if r.owners[name] = user; user != "" {
			return tx.Bucket(bucket).Put([]byte(name), []byte(user))
		}
		delete(r.owners, name)
		return tx.Bucket(bucket).Delete([]byte(name))
	})
}
