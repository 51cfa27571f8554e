---
# Runs once for a cluster that exists. Sets the signer of csm_cql_ca, and lets it sign for the cluster.
- name: Check csm_cql_ca
  vars:
    csm_needed: [name, root, signer, reason]
    csm_optional: [subject, algorithm, dns_only, allow_weak, allow_names]
  ansible.builtin.assert:
    that:
      - csm_needed | difference(csm_cql_ca | list) | length == 0
      - csm_cql_ca | list | difference(csm_needed + csm_optional) | length == 0
    fail_msg: csm_cql_ca needs {{ csm_needed | join(', ') }}, and may have {{ csm_optional | join(', ') }}.
    quiet: true

- name: Let your CA sign for the CQL ports
  delegate_to: "{{ csm_admin_host }}"
  vars:
    csm_root_file: "{{ lookup('ansible.builtin.file', csm_cql_ca.root) }}"
    csm_set_signer: >-
      {{ csm_cli }} ca set-signer {{ csm_cql_ca.name | quote }} --root - --signer {{ csm_cql_ca.signer | quote }}
      --reason {{ csm_cql_ca.reason | quote }} --subject={{ csm_cql_ca.subject | default('') | quote }}
      --algorithm={{ csm_cql_ca.algorithm | default('') | quote }} --dns-only={{ csm_cql_ca.dns_only | default(false) | bool }}
      --allow-weak={{ csm_cql_ca.allow_weak | default(false) | bool }}
      {% for name in csm_cql_ca.allow_names | default([]) %} --allow-name={{ name | quote }}{% endfor %}
    csm_tenant_path: /v1/tenants/{{ csm_tenant }}
  block:
    - name: Read the signer
      ansible.builtin.command: "{{ csm_cli }} api GET {{ csm_tenant_path | quote }}/authorities/{{ csm_cql_ca.name | quote }}/signer"
      register: csm_signer_present
      failed_when: csm_signer_present.rc not in [0, 4]
      changed_when: false
      check_mode: false

    - name: Ask how CSM would store the settings
      ansible.builtin.command:
        cmd: "{{ csm_set_signer }} --dry-run"
        stdin: "{{ csm_root_file }}"
      register: csm_signer_wanted
      changed_when: false
      check_mode: false

    - name: Read the CA of the CQL ports
      ansible.builtin.command: "{{ csm_cli }} api GET {{ csm_tenant_path | quote }}/clusters/{{ csm_cluster | quote }}/cqlAuthority"
      register: csm_cql_ca_present
      changed_when: false
      check_mode: false

    - name: Compare them with the inventory
      ansible.builtin.set_fact:
        csm_signer_differs: >-
          {{ csm_signer_present.rc == 4 or csm_signer_present.stdout | from_json != csm_signer_wanted.stdout | from_json }}
        csm_cql_ca_differs: >-
          {{ (csm_cql_ca_present.stdout | from_json).authority | default('') != (csm_signer_wanted.stdout | from_json).authority }}
      changed_when: false

    - name: Set the signer
      ansible.builtin.command:
        cmd: "{{ csm_set_signer }} --yes"
        stdin: "{{ csm_root_file }}"
      when: csm_signer_differs | bool
      changed_when: true

    - name: Name the CA for the cluster
      ansible.builtin.command: >-
        {{ csm_cli }} cluster set-cql-ca {{ csm_cluster | quote }} --ca {{ csm_cql_ca.name | quote }}
        --reason {{ csm_cql_ca.reason | quote }} --yes
      when: csm_cql_ca_differs | bool
      changed_when: true

    - name: Report the change in check mode
      ansible.builtin.debug:
        msg: "{{ csm_cql_ca.name }} would sign for {{ csm_cluster }}, with the inventory's settings."
      when: ansible_check_mode and (csm_signer_differs | bool or csm_cql_ca_differs | bool)
      changed_when: true
