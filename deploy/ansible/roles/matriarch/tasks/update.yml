---
- name: Read the versions of the package and the agents
  ansible.builtin.command:
    argv: [matriarch, version, "{{ matriarch_cluster }}"]
  register: matriarch_versions
  changed_when: false

# Restarting the service would also stop PostgreSQL.
- name: Restart the agents that run another version
  ansible.builtin.command:
    argv: "{{ ['matriarch', 'restart-agent', '--force'] + matriarch_outdated }}"
  vars:
    matriarch_outdated: >-
      {{ matriarch_versions.stdout | regex_findall('(?m)^(.+): agent ([^,]+),')
      | rejectattr('1', 'eq', matriarch_versions.stdout.split()[1]) | map('first') | list }}
  when: matriarch_outdated | length > 0
  changed_when: true

- name: Apply the dynamic configuration
  ansible.builtin.command:
    cmd: matriarch edit-config --force --apply -
    stdin: "{{ matriarch_config | to_json }}"
  register: matriarch_edited
  changed_when: "'Configuration changed' in matriarch_edited.stdout_lines"
  when: matriarch_config | length > 0
