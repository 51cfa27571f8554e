package main

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"gocloud.dev/secrets"
)

// checkKey validates the URL of a key without looking for credentials.
func checkKey(key string) error {
	u, err := url.Parse(key)
	if err != nil {
		return fmt.Errorf("the key is not a URL; write an ARN after three slashes, as in awskms:///arn:aws:kms:...: %w", err)
	}
	if !secrets.DefaultURLMux().ValidKeeperScheme(u.Scheme) {
		return fmt.Errorf("the key must begin with awskms://, gcpkms:// or azurekeyvault://, not %.40q", u.Scheme+"://")
	}

	// Azure's ciphertext does not name the version that made it, so a rotation would lock the controller out.
	if u.Scheme == "azurekeyvault" && strings.Count(strings.Trim(u.Path, "/"), "/") != 2 {
		return errors.New("name the version of an Azure key: azurekeyvault://VAULT.vault.azure.net/keys/NAME/VERSION")
	}
	return nil
}
