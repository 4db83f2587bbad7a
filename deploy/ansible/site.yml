---
- name: Set up a Matriarch cluster
  hosts: matriarch
  become: true
  gather_facts: false
  roles:
    - matriarch

- name: Set up HAProxy on the application hosts
  hosts: matriarch_clients
  become: true
  gather_facts: false
  tasks:
    - name: Route the applications to the cluster
      ansible.builtin.import_role:
        name: matriarch
        tasks_from: clients
      when: not ansible_check_mode
