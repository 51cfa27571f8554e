---
- name: Install the packages from the repositories
  ansible.builtin.package:
    name: "{{ csm_packages }}"
  when: not csm_packages_dir and csm_version | string | length == 0

- name: Install the chosen version from the repositories
  vars:
    csm_pin: "{{ '' if csm_version == 'latest' else ('=' if ansible_facts.os_family == 'Debian' else '-') ~ csm_version }}"
  ansible.builtin.package:
    name: "{{ csm_packages | product([csm_pin]) | map('join') | list }}"
    state: "{{ 'latest' if csm_version == 'latest' else 'present' }}"
    update_cache: true
  when: not csm_packages_dir and csm_version | string | length > 0

- name: Install the package files
  when: csm_packages_dir | length > 0
  vars:
    csm_is_deb: "{{ ansible_facts.os_family == 'Debian' }}"
    csm_suffix: >-
      {{ '_*_' ~ {'x86_64': 'amd64', 'aarch64': 'arm64'}[ansible_facts.architecture] ~ '.deb' if csm_is_deb | bool
         else '-[0-9]*.' ~ ansible_facts.architecture ~ '.rpm' }}
    csm_files: "{{ query('ansible.builtin.fileglob', csm_packages_dir ~ '/' ~ item ~ csm_suffix) }}"
    csm_copy: /var/cache/{{ item }}{{ csm_suffix[-4:] }}
  block:
    - name: Check that there is one file for each package
      ansible.builtin.assert:
        that: csm_files | length == 1
        fail_msg: "{{ csm_packages_dir }} must hold exactly one {{ item }}{{ csm_suffix }}"
        quiet: true
      loop: "{{ csm_packages }}"

    - name: Copy the packages
      ansible.builtin.copy:
        src: "{{ csm_files[0] }}"
        dest: "{{ csm_copy }}"
        mode: "0644"
      loop: "{{ csm_packages }}"
      diff: false
      register: csm_copied

    - name: Install the debs
      ansible.builtin.apt:
        deb: "{{ csm_copy }}"
      loop: "{{ csm_packages }}"
      when: csm_is_deb | bool and not (ansible_check_mode and csm_copied is changed)

    - name: Install the rpms
      ansible.builtin.dnf:
        name: "{{ csm_copy }}"
        disable_gpg_check: true # a release signs its checksums, not its rpms
      loop: "{{ csm_packages }}"
      when: not csm_is_deb | bool and not (ansible_check_mode and csm_copied is changed)
