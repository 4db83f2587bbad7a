---
- name: Read the versions of the package and the agents
  ansible.builtin.command:
    argv: [matriarch, version, "{{ matriarch_cluster }}"]
  register: matriarch_versions
  check_mode: false
  changed_when: false

- name: Upgrade the agents
  when: matriarch_outdated | length > 0
  vars:
    matriarch_outdated: >-
      {{ matriarch_versions.stdout | regex_findall('(?m)^(.+): agent ([^,]+),')
      | rejectattr('1', 'eq', matriarch_versions.stdout.split()[1]) | map('first')
      | select('in', matriarch_installed | map(attribute='name') | list) | list }}
  block:
    # Restarting the service would also stop PostgreSQL.
    - name: Restart the agents that run another version
      ansible.builtin.command:
        argv: "{{ ['matriarch', 'restart-agent', '--force'] + matriarch_outdated }}"
      changed_when: true

    - name: Plan the restart
      ansible.builtin.debug:
        msg: The next run restarts the agents of {{ matriarch_outdated | join(', ') }}.
      changed_when: true
      when: ansible_check_mode

- name: Protect the access rules
  ansible.builtin.import_tasks: access-guard.yml

# Without --force, the command prints the difference, and fails at its question. The settings can hold passwords.
- name: Run matriarch edit-config
  ansible.builtin.command:
    argv: "{{ ['matriarch', 'edit-config', '--apply', '-'] + ([] if ansible_check_mode else ['--force']) }}"
    stdin: "{{ matriarch_config | to_json }}"
  register: matriarch_edited
  check_mode: false
  changed_when: false
  failed_when: false
  no_log: true
  when: matriarch_config | length > 0

- name: Apply the dynamic configuration
  ansible.builtin.debug:
    msg: >-
      {{ (matriarch_edited.stdout_lines | select('match', '[-+]|warning') | list + ([] if matriarch_asked else matriarch_edited.stderr_lines))
      | map('regex_replace', '(?i)((?:pass|pwd|secret|token|key|credential)\w*\s*[=:]|://).*', '\1 [hidden]') | list }}
  vars:
    matriarch_asked: "{{ 'Apply these changes?' in matriarch_edited.stdout }}"
  changed_when: matriarch_edited.rc == 0 or matriarch_asked
  failed_when: matriarch_edited.rc != 0 and not matriarch_asked
  when: matriarch_config | length > 0 and 'Not changed' not in matriarch_edited.stdout_lines
