---
- name: Check that no earlier system was lost
  ansible.builtin.assert:
    that: (csm_secrets_dir ~ '/admin.pem') is not exists and (csm_secrets_dir ~ '/recovery.key') is not exists
    fail_msg: >-
      No host holds a controller, but {{ csm_secrets_dir | realpath }} has the secrets of a system.
      Restore a backup, or set another csm_secrets_dir for a new system.
    quiet: true

- name: Create the folder for its secrets
  ansible.builtin.file:
    path: "{{ csm_home }}"
    state: directory
    mode: "0700"

- name: Create the system
  vars:
    # Certificates name these addresses for revocation lists, and the other controllers have not joined yet.
    csm_pki_hosts: >-
      {% for host in csm_controllers[:3] %}
      {{ hostvars[host].csm_advertise | default(hostvars[host].ansible_host) | default(host) }}
      {% endfor %}
    csm_pki_port: "{{ csm_controller_settings.listen.pki | default(':9643') | split(':') | last }}"
    csm_pki_url: http://{{ csm_pki_hosts.split() | product([csm_pki_port]) | map('join', ':') | join(',http://') }}
  ansible.builtin.command: >-
    csm-controller init --start --output json --timeout 10m --admin {{ csm_admin | quote }} --root {{ csm_root | quote }}
    --admin-out {{ csm_home }}/admin.pem --recovery-out {{ csm_home }}/recovery.key
    --pki-url {{ csm_controller_settings.pki_url | default(csm_pki_url) | quote }}
  register: csm_created
  changed_when: true

- name: Note the first member
  ansible.builtin.set_fact:
    csm_members: ["{{ inventory_hostname }}"]

- name: Show how to log in
  vars:
    csm_result: "{{ csm_created.stdout | from_json }}"
  ansible.builtin.debug:
    msg: >-
      csm context set prod --server https://{{ csm_result.apiAddress }} --ca-pin {{ csm_result.pin }}
      --cert {{ csm_secrets_dir | realpath }}/admin.pem --key {{ csm_secrets_dir | realpath }}/admin.pem
