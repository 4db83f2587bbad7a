---
- name: Find out what the members' hosts need
  hosts: matriarch
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Plan the round
      ansible.builtin.import_role:
        name: matriarch
        tasks_from: patch-plan

- name: Patch one host at a time, the leader last
  hosts: matriarch_patch_order
  serial: 1
  become: true
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Patch the host
      ansible.builtin.include_role:
        name: matriarch
        tasks_from: patch-host
      when: matriarch_patch.work | length > 0 and not ansible_check_mode
