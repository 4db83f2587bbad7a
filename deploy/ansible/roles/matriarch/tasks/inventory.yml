---
# Connects to no host, because an absent one may be gone.
- name: Name the member
  ansible.builtin.set_fact:
    matriarch_identity:
      host: "{{ inventory_hostname }}"
      name: "{{ matriarch_name }}"
      address: "{{ matriarch_address }}"
      state: "{{ matriarch_state }}"

- name: Check the hosts of the play
  ansible.builtin.assert:
    that: matriarch_problems | length == 0
    fail_msg: "{{ matriarch_problems | first | default('') }}"
    quiet: true
  run_once: true # noqa: run-once[task]
  vars:
    matriarch_hosts: "{{ ansible_play_batch | map('extract', hostvars, 'matriarch_identity') | list }}"
    matriarch_problems: "{{ matriarch_checks | selectattr('found') | map(attribute='text') | list }}"
    matriarch_checks:
      - found: "{{ matriarch_package is not match('.+[.](deb|rpm)$') }}"
        text: Set matriarch_package to the path of Matriarch's .deb or .rpm file on the controller.
      # With only some of the hosts, an existing cluster could go unnoticed.
      - found: "{{ ansible_play_batch | sort != groups[matriarch_group] | sort }}"
        text: The play must reach exactly the hosts of the group "{{ matriarch_group }}". Use neither --limit nor serial.
      - found: >-
          {{ matriarch_hosts | rejectattr('state', 'eq', 'present') | map(attribute='host') | sort != matriarch_absent | sort }}
        text: matriarch_state must be present or absent, and be set in the inventory.
      - found: "{{ matriarch_present | length == 0 }}"
        text: All hosts are absent. The role does not remove a cluster.
      - found: "{{ matriarch_hosts | map(attribute='name') | unique(case_sensitive=true) | list | length < matriarch_hosts | length }}"
        text: Two hosts have the same matriarch_name. A new host needs a name of its own, even if the old one is absent.

# Use matriarch_roles in no condition before this task: an error in a template prints the variable, with all its passwords.
- name: Read matriarch_roles and matriarch_databases
  ansible.builtin.set_fact:
    matriarch_wanted: "{{ matriarch_roles | matriarch_declared(matriarch_databases) }}"
  register: matriarch_declaration
  no_log: true
  ignore_errors: true
  run_once: true # noqa: run-once[task]

- name: Check matriarch_roles and matriarch_databases
  ansible.builtin.assert:
    that: not matriarch_declaration.failed and matriarch_wanted.problems | length == 0
    fail_msg: >-
      {{ matriarch_wanted.problems if not matriarch_declaration.failed else
      'matriarch_roles or matriarch_databases cannot be evaluated. The error is hidden, because it can show passwords.'
      ~ ' Look for an undefined variable, a wrong vault password, or a password with braces that is not marked !unsafe.' }}
    quiet: true
  run_once: true # noqa: run-once[task]

- name: Leave an absent host out of the play
  ansible.builtin.meta: end_host
  when: inventory_hostname in matriarch_absent
