---
# Removes the absent members whose agents run, or those whose agents do not, as matriarch_agents_run says.
- name: Read the members
  ansible.builtin.command: matriarch list --format json
  register: matriarch_before
  check_mode: false
  changed_when: false

# The leader leaves last, so that its successor stays.
- name: Remove each of them
  ansible.builtin.include_tasks: remove.yml
  vars:
    matriarch_leavers: "{{ matriarch_absent | map('extract', hostvars, 'matriarch_identity') | list }}"
    matriarch_leaver: "{{ matriarch_leavers | selectattr('name', 'eq', matriarch_row.Member) | first }}"
    matriarch_rows: >-
      {{ matriarch_before.stdout | from_json | selectattr('Member', 'in', matriarch_leavers | map(attribute='name') | list)
      | selectattr('State', 'ne' if matriarch_agents_run else 'eq', 'not heard') | list }}
  loop: "{{ matriarch_rows | rejectattr('Role', 'search', 'Leader') | list + matriarch_rows | selectattr('Role', 'search', 'Leader') | list }}"
  loop_control:
    loop_var: matriarch_row
    label: "{{ matriarch_row.Member }}"
