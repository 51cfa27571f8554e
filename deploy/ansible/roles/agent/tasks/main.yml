---
- name: Find the cluster
  ansible.builtin.import_role:
    name: csm.deploy.base
    tasks_from: cluster
  run_once: true # noqa: run-once[task]

- name: Create the cluster
  ansible.builtin.command: "{{ csm_cli }} cluster create {{ csm_cluster | quote }} --ca {{ csm_ca | quote }}"
  delegate_to: "{{ csm_admin_host }}"
  run_once: true # noqa: run-once[task]
  when: csm_cluster_read.rc | default(0) == 4
  changed_when: true

- name: Name the CA of the CQL ports
  ansible.builtin.import_role:
    name: csm.deploy.base
    tasks_from: signer
  run_once: true # noqa: run-once[task]
  when:
    - csm_cql_ca | length > 0
    - csm_cluster_read.rc | default(4) == 0 or not ansible_check_mode

- name: Install the package
  ansible.builtin.import_role:
    name: csm.deploy.base
    tasks_from: package
  vars:
    csm_packages: [csm-agent]

- name: Read agent.yaml
  ansible.builtin.slurp:
    src: /etc/csm/agent.yaml
  register: csm_agent_file
  failed_when: csm_agent_file.content is undefined and not ansible_check_mode

- name: Merge the inventory's settings into it
  vars:
    csm_present: "{{ csm_agent_file.content | default('') | b64decode | from_yaml or {} }}"
    csm_instances: "{{ csm_present.cassandra | default([{'config': csm_cassandra_config}]) }}"
    csm_wanted: >-
      {{ csm_present | combine(csm_agent_settings,
         {'cassandra': csm_instances | map('combine', csm_instance_settings, recursive=true) | list}, recursive=true) }}
  ansible.builtin.copy:
    content: "{{ dict(csm_wanted) | to_nice_yaml(indent=2) }}"
    dest: /etc/csm/agent.yaml
    mode: "0644"
    validate: csm-agent config check %s
  when: csm_wanted != csm_present
  notify: Restart the agent

- name: Look for the agent's identity
  ansible.builtin.find:
    paths: /var/lib/csm-agent
    patterns: identity.json
    recurse: true
    depth: 2
  register: csm_identity

- name: Join
  ansible.builtin.import_tasks: join.yml

- name: Apply changed settings
  ansible.builtin.meta: flush_handlers
