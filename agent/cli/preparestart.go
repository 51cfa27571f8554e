package cli

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/install/storefs"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// prepareStart restores what a new folder of Cassandra lacks. A repair needs the store folder, and names the stores again.
func prepareStart(cmd *cobra.Command, conf config.Config, in config.Instance) []ensured {
	made, err := remakeFolders(cmd, conf, in)
	found := guardStart(cmd.Context(), cmd, conf, in)
	if made {
		err = cmp.Or(err, refillStores(cmd.Context(), conf, in))
	}

	if err != nil {
		found = append(found, ensured{Instance: in.StateName(), Code: "store-folder-missing", Message: "the stores were not restored: " + err.Error(),
			Remedy: "run `csm-agent join --start`"})
	}
	return found
}

func remakeFolders(cmd *cobra.Command, conf config.Config, in config.Instance) (made bool, _ error) {
	// The agent's user chooses the content, owner and mode of the copies, so root must not write them for it.
	owner, _ := storefs.FolderOwner(conf.Folder(in))
	if owner > 0 || whyStoppedOffline(conf, in, term.Of(cmd).Now()) != nil {
		return false, nil //nolint:nilerr // a freeze or a hold is no failure
	}

	inst, _, err := nodestatus.Reading(conf, in).Read(in.Config)
	if err != nil || inst.MovedTo != "" {
		return false, nil //nolint:nilerr // the check of the stores reports it
	}
	installer, err := offlineInstaller(conf, in)
	if err != nil {
		return false, err
	}
	return installer.RemakeFolders(inst, in.StoreFolders())
}

func refillStores(ctx context.Context, conf config.Config, in config.Instance) error {
	inst, _, err := nodestatus.Reading(conf, in).Read(in.Config)
	if err != nil {
		return err
	}
	installer, err := offlineInstaller(conf, in)
	if err != nil {
		return err
	}

	for _, s := range inst.Stores {
		err = cmp.Or(err, installer.Refill(ctx, install.Site{Instance: inst, Store: s}))
	}
	return err
}
