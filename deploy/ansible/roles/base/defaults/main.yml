---
# Without a default: csm_region for controllers; csm_cluster and csm_networks (a list) for nodes.

# Folder on the control node with the deb or rpm files of one version. Empty: install from the hosts' repositories.
csm_packages_dir: ""
# Version to install from the repositories, such as 1.2.0, or latest. Empty: keep the version that a host has.
csm_version: ""
# Lasting folder on the control node that receives the first login, the recovery share and Cassandra's new passwords.
# If you do not set it, ~/csm-secrets receives copies, and the originals stay on the controller.
csm_secrets_dir: "{{ csm_unchosen_secrets_dir }}"
csm_controllers: "{{ groups['csm_controllers'] }}"
# Name of the controller or the node: the inventory name without its domain.
csm_name: "{{ inventory_hostname | lower | regex_replace('^([a-z][^.]*)[.].*', '\\1') }}"

# Controllers
csm_advertise: "{{ ansible_host | default(inventory_hostname) }}"
csm_admin: admin
# lab, offline or none, as for `csm-controller init --root`.
csm_root: lab
# More keys of controller.yaml, such as seal and backup. The roles need the default data_dir, and the metrics port.
csm_controller_settings: {}
# More folders that the controller may write.
csm_controller_writable: []

# Nodes
csm_tenant: default
csm_ca: root
# Your own CA for the CQL ports. Keys: name, root (a file on the control node), signer and reason; optionally subject,
# algorithm, dns_only, allow_weak and allow_names, as for `csm ca set-signer`. Empty: keep what the cluster has.
csm_cql_ca: {}
# With a domain, each node gets the DNS name csm_name.csm_domain, which must resolve to it.
csm_domain: ""
csm_cassandra_config: "/etc/cassandra/{{ 'conf/' if ansible_facts.os_family | default('') == 'RedHat' else '' }}cassandra.yaml"
# observe, stage or manage. Empty: observe at first, and then what the host has.
csm_mode: ""
# [edit, repair, restart] to secure a cluster and keep it so; or fewer, or none. Empty: what the host has.
csm_allow: []
# Where agents reach the controllers, host:9641. Empty: their advertised addresses.
csm_agent_controllers: []
# Other keys to merge into agent.yaml, and into its entry for this Cassandra.
csm_agent_settings: {}
csm_instance_settings: {}
# More arguments of `csm cluster secure`, and how long a run of the playbook waits for it.
csm_secure_args: []
csm_secure_timeout: 1h
