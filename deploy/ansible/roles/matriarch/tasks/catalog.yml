---
# A standby cluster has no leader's host, and gets its catalog from its source.
- name: Set up the roles and databases
  ansible.builtin.include_tasks: catalog-apply.yml
  when: (matriarch_wanted.roles + matriarch_wanted.databases) | length > 0 and matriarch_leader_host is truthy
