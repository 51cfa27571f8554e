---
# An operator's playbook, as docs/guides/ansible.md shows it.
- name: Install the controllers
  hosts: csm_controllers
  serial: 1
  roles: [csm.deploy.controller]

- name: Install and secure Cassandra
  hosts: csm_nodes
  tasks:
    - &settings
      name: Get the secured settings
      ansible.builtin.include_role: {name: csm.deploy.settings}
    - &template
      name: Write cassandra.yaml
      ansible.builtin.copy:
        content: "{{ lookup('file', 'cassandra.yaml') | from_yaml | combine(csm_cassandra_yaml, recursive=true) | to_nice_yaml }}"
        dest: /etc/cassandra/cassandra.yaml
        group: cassandra
        mode: "0640"
      no_log: true
    - &environment
      name: Write cassandra-env.sh
      ansible.builtin.copy:
        content: |
          {{ lookup('file', 'cassandra-env.sh') }}
          {% for line in csm_cassandra_env %}
          {{ line }}
          {% endfor %}
        dest: /etc/cassandra/cassandra-env.sh
        mode: "0644"
    - name: Install the agent
      ansible.builtin.include_role: {name: csm.deploy.agent}
    - name: Start Cassandra
      ansible.builtin.systemd: {name: cassandra, state: started, enabled: true}
    - name: Secure the cluster
      ansible.builtin.include_role: {name: csm.deploy.secure}
    - *settings
    - *template
    - *environment
