---
all:
  vars:
    ansible_user: root
    ansible_python_interpreter: /usr/bin/python3
    csm_secrets_dir: "{{ playbook_dir }}/secrets"
csm_controllers:
  hosts:
    csm1: {ansible_host: 10.88.0.1, csm_region: eu-west}
    csm2: {ansible_host: 10.88.0.2, csm_region: us-east}
    csm3: {ansible_host: 10.88.0.3, csm_region: ap-south}
  vars:
    csm_controller_settings: {timers: wan}
csm_nodes:
  hosts:
    n1.example.net: {ansible_host: 10.88.0.4}
  vars:
    csm_cluster: prod-eu
    csm_networks: [10.88.0.0/24]
    csm_mode: manage
    csm_allow: [edit, repair, restart]
    csm_instance_settings: {jmx: {port: 7199}}
    csm_secure_args: [--quiet-period, 0s]
    csm_secure_timeout: 15m
