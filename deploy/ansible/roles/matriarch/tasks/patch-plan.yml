---
- name: Leave out a host that is absent
  ansible.builtin.meta: end_host
  when: inventory_hostname not in matriarch_present

- name: Read the members
  ansible.builtin.command: matriarch list --format json
  register: matriarch_patch_list
  changed_when: false
  check_mode: false

- name: Look for the mark of an interrupted run
  ansible.builtin.stat:
    path: "{{ matriarch_patch_mark }}"
    get_checksum: false
  register: matriarch_patch_marked

- name: Look for upgrades, and for processes that run replaced files
  ansible.builtin.script:
    cmd: patch-host {{ 'preview' if ansible_check_mode else 'update' }}
    executable: /bin/bash
  register: matriarch_patch_survey
  changed_when: false
  check_mode: false

- name: Describe the work
  ansible.builtin.set_fact:
    matriarch_patch:
      host: "{{ inventory_hostname }}"
      name: "{{ matriarch_name }}"
      leads: "{{ matriarch_leads }}"
      in_maintenance: "{{ matriarch_away }}"
      # The member that an interrupted run has left in maintenance mode would hold up all others.
      turn: "{{ 0 if matriarch_away else 3 if matriarch_leads else 2 if matriarch_witness | bool else 1 }}"
      work: >-
        {{ matriarch_patch_survey.stdout_lines | select('match', '(upgrade|restart|reboot) ') | list
        + (['end the maintenance mode'] if matriarch_away else []) }}
      refusals: "{{ matriarch_patch_survey.stdout_lines | select('match', 'refusal ') | map('replace', 'refusal ', '', 1) | list }}"
  vars:
    matriarch_row: "{{ matriarch_patch_list.stdout | from_json | selectattr('Member', 'eq', matriarch_name) | first | default({}) }}"
    matriarch_leads: "{{ matriarch_row.Role | default('') in ['Leader', 'Standby Leader'] }}"
    matriarch_away: "{{ matriarch_row.Tags.maintenance | default(false) }}"

- name: Check that the play has exactly the members
  ansible.builtin.assert:
    that: matriarch_patch_round | map(attribute='name') | sort == matriarch_patch_names
    fail_msg: >-
      The play must reach exactly the members: {{ matriarch_patch_names | join(', ') }}.
      Do not use --limit, and run site.yml after a change of the inventory.
    quiet: true
  vars:
    matriarch_patch_names: "{{ matriarch_patch_list.stdout | from_json | map(attribute='Member') | sort }}"

- name: Check that the host can be patched
  ansible.builtin.assert:
    that: matriarch_patch.refusals | length == 0
    fail_msg: "{{ matriarch_name }}: {{ matriarch_patch.refusals | join(' ') }}"
    quiet: true

- name: Check that no operator works on the member
  ansible.builtin.assert:
    that: matriarch_patch_marked.stat.exists or not matriarch_patch.in_maintenance
    fail_msg: "{{ matriarch_name }} is in maintenance mode. When that work is done, run: matriarch maintenance {{ matriarch_name }} off"
    quiet: true

- name: Remove a mark that has outlived its maintenance mode
  ansible.builtin.file:
    path: "{{ matriarch_patch_mark }}"
    state: absent
  when: matriarch_patch_marked.stat.exists and not matriarch_patch.in_maintenance

- name: Name the work
  ansible.builtin.debug:
    msg: "{{ (['switch over'] if matriarch_patch.leads else []) + matriarch_patch.work }}"
  changed_when: true
  when: matriarch_patch.work | length > 0

# The later checks wait much longer, since they follow a restart.
- name: Check that the round can begin
  ansible.builtin.command:
    argv: [matriarch, maintenance, "{{ matriarch_name }}", check, --timeout, "60"]
  changed_when: false
  check_mode: false
  when: inventory_hostname == matriarch_patch_round | selectattr('work') | map(attribute='host') | first | default('')

- name: Put the hosts in order
  ansible.builtin.add_host:
    name: "{{ item }}"
    groups: matriarch_patch_order
  loop: "{{ matriarch_patch_round | map(attribute='host') | list }}"
  changed_when: false
