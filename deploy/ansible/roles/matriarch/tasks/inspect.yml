---
- name: Check the package file
  ansible.builtin.assert:
    that: matriarch_package is match('.+[.](deb|rpm)$')
    fail_msg: Set matriarch_package to the path of Matriarch's .deb or .rpm file on the controller.
    quiet: true

- name: Look for an installed member
  ansible.builtin.stat:
    path: /etc/matriarch/matriarch.yml
    get_checksum: false
  register: matriarch_file

- name: Look for the agent's file for PgBouncer
  ansible.builtin.stat:
    path: /var/lib/matriarch/pgbouncer.ini
    get_checksum: false
  register: matriarch_pgbouncer_file

# With only some of the hosts, an existing cluster could go unnoticed.
- name: Check that the play has all hosts of the cluster
  ansible.builtin.assert:
    that: ansible_play_batch | sort == groups[matriarch_group] | default([]) | sort
    fail_msg: The play must reach exactly the hosts of the group "{{ matriarch_group }}". Use neither --limit nor serial.
    quiet: true

- name: Describe the member
  ansible.builtin.set_fact:
    matriarch_member:
      host: "{{ inventory_hostname }}"
      name: "{{ matriarch_name }}"
      witness: "{{ matriarch_witness | bool }}"
      arguments: "{{ (['--witness'] if matriarch_witness | bool else []) + [matriarch_name ~ '=' ~ matriarch_address] }}"
      installed: "{{ matriarch_file.stat.exists }}"
      pooled: "{{ matriarch_pgbouncer_file.stat.exists }}"
