---
# csm runs as root on one controller, with a login of its own.
csm_home: /root/.config/csm/ansible
csm_cli: env CSM_CONFIG={{ csm_home }}/config.yaml CSM_TENANT={{ csm_tenant | quote }} csm --output json
csm_admin_host: "{{ csm_members[0] | default(csm_controllers[0]) }}"
# The /./ tells this default from an operator's choice of the same folder.
csm_unchosen_secrets_dir: "{{ lookup('ansible.builtin.env', 'HOME') }}/./csm-secrets"
