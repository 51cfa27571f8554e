---
# Moves the files that match csm_secret_names from csm_home to the control node. It also completes an interrupted move.
# The default folder may end with the job, as under AWX, so that one only gets copies.
- name: Look for secrets to carry away
  ansible.builtin.find:
    paths: "{{ csm_home }}"
    patterns: "{{ csm_secret_names }}"
  register: csm_secrets

- name: Carry them away
  when: csm_secrets.matched > 0 and not ansible_check_mode
  block:
    - name: Read the secrets
      ansible.builtin.slurp:
        src: "{{ item }}"
      loop: "{{ csm_secrets.files | map(attribute='path') | list }}"
      register: csm_secret_contents
      no_log: true

    - name: Save them on the control node
      delegate_to: localhost
      vars:
        ansible_become: false
      block:
        - name: Create their folder
          ansible.builtin.file:
            path: "{{ csm_secrets_dir }}"
            state: directory
            mode: "0700"
          when: csm_secrets_dir is not directory

        - name: Write the secrets
          ansible.builtin.copy:
            content: "{{ item.content | b64decode }}"
            dest: "{{ csm_secrets_dir }}/{{ item.source | basename }}"
            mode: "0600"
            backup: true
          loop: "{{ csm_secret_contents.results }}"
          no_log: true
          diff: false

    - name: Delete them from the controller
      ansible.builtin.file:
        path: "{{ item }}"
        state: absent
      loop: "{{ csm_secrets.files | map(attribute='path') | list }}"
      when: csm_secrets_dir != csm_unchosen_secrets_dir

    - name: Say that the originals stay on the controller
      ansible.builtin.debug:
        msg: >-
          WARNING: {{ csm_secrets.files | map(attribute='path') | join(', ') }} stay on {{ csm_admin_host }}, because csm_secrets_dir
          is not set. {{ csm_secrets_dir | realpath }} has copies. To move them off the controller, set csm_secrets_dir to a
          folder that outlasts this run, and run the playbook again.
      when: csm_secrets_dir == csm_unchosen_secrets_dir
