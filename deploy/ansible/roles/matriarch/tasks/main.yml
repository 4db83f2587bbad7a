---
# site.yml runs the two parts in separate plays, and updates HAProxy between them.
- name: Start a member on each host
  ansible.builtin.import_tasks: members.yml

- name: Bring the running cluster to the declared state
  ansible.builtin.import_tasks: running.yml
