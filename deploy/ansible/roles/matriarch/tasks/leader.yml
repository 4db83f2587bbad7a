---
# Sets matriarch_leader_host on all hosts of the play: the inventory name of the primary's host, or "" in a standby cluster.
- name: Ask for the leader
  ansible.builtin.command: matriarch list --format json
  delegate_to: "{{ matriarch_command_host }}"
  run_once: true # noqa: run-once[task]
  register: matriarch_leadership
  check_mode: false
  changed_when: false
  until: >-
    matriarch_leadership is success and matriarch_leadership.stdout | from_json | selectattr('Role', 'in', ['Leader', 'Standby Leader'])
    | selectattr('State', 'in', ['running', 'streaming', 'in archive recovery']) | list | length > 0
  retries: 12
  delay: 5

# In check mode, the leader can be an absent host.
- name: Note the leader's host
  ansible.builtin.set_fact:
    matriarch_leader_host: >-
      {{ groups[matriarch_group] | map('extract', hostvars, 'matriarch_identity')
      | selectattr('name', 'in', matriarch_leadership.stdout | from_json | selectattr('Role', 'eq', 'Leader') | map(attribute='Member') | list)
      | map(attribute='host') | first | default('') }}
  run_once: true # noqa: run-once[task]
