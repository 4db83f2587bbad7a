---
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

# A standby cluster has no leader's host, and gets its catalog from its source.
- name: Set up the roles and databases
  ansible.builtin.include_tasks: catalog-apply.yml
  when: (matriarch_wanted.roles + matriarch_wanted.databases) | length > 0 and matriarch_leader_host is truthy
