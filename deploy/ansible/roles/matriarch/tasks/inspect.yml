---
- name: Look for an installed member, its PgBouncer, and keys that an interrupted run has left
  ansible.builtin.command:
    argv: [ls, -d, /etc/matriarch/matriarch.yml, /var/lib/matriarch/pgbouncer.ini, "{{ matriarch_staging }}"]
  register: matriarch_paths
  check_mode: false
  changed_when: false
  failed_when: matriarch_paths.rc not in [0, 2]

- name: Remove the keys that an interrupted run has left
  ansible.builtin.file:
    path: "{{ matriarch_staging }}"
    state: absent
  when: matriarch_staging in matriarch_paths.stdout_lines

- name: Describe the member
  ansible.builtin.set_fact:
    matriarch_member:
      host: "{{ inventory_hostname }}"
      name: "{{ matriarch_name }}"
      witness: "{{ matriarch_witness | bool }}"
      arguments: "{{ (['--witness'] if matriarch_witness | bool else []) + [matriarch_name ~ '=' ~ matriarch_address] }}"
      installed: "{{ '/etc/matriarch/matriarch.yml' in matriarch_paths.stdout_lines }}"
      pooled: "{{ '/var/lib/matriarch/pgbouncer.ini' in matriarch_paths.stdout_lines }}"
