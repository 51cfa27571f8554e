package rotationcli

import "github.com/cassandra-security-manager/csm/controller/platform/cli"

// Follow shows the rotation with this full name until it ends or needs an operator, as `csm rotation status --wait` does.
func Follow(s *cli.Session, name string) error {
	r, raw, err := cli.Get(s, getRotation(name))
	if err != nil {
		return err
	}
	return followRotation(s, r, raw, "done")
}
