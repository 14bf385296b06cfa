package names

import (
	"testing"

	"names/quorate"
	spec "names/quorate/names"
)

// namesGlue makes the registry take the steps of Names.tla.
type namesGlue struct {
	folder   string
	names    []string
	registry *Registry // nil while the server is down
}

func TestQuorateNames(t *testing.T) {
	spec.Test(t, func(run *quorate.Run, constants spec.Constants) (*namesGlue, error) {
		g := &namesGlue{folder: run.Folder("data"), names: constants.Name}
		return g, g.Recover()
	}, quorate.Options{Concurrent: true})
}

func (g *namesGlue) Register(n, u string) error { return g.registry.Register(n, u) }
func (g *namesGlue) Release(n, u string) error  { return g.registry.Release(n, u) }
func (g *namesGlue) Compact() error             { return g.registry.Compact() }

func (g *namesGlue) Crash() error {
	defer func() { g.registry = nil }()
	return g.registry.Close()
}

func (g *namesGlue) Recover() (err error) {
	g.registry, err = Open(g.folder)
	return err
}

func (g *namesGlue) Project() quorate.State {
	if g.registry == nil {
		return quorate.State{"up": false}
	}
	owner := quorate.State{}
	for _, name := range g.names {
		owner[name] = nil // the spec's Nobody
	}
	for name, user := range g.registry.owners {
		owner[name] = user
	}
	return quorate.State{"up": true, "owner": owner}
}
