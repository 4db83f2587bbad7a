---
- name: Set up the cluster, and stop at the first failure on any host
  any_errors_fatal: true
  block:
    - name: Check the inventory
      ansible.builtin.import_tasks: inventory.yml

    - name: Inspect the hosts
      ansible.builtin.import_tasks: inspect.yml

    - name: Compare the inventory with the cluster
      ansible.builtin.import_tasks: compare.yml

    - name: Install the packages
      ansible.builtin.import_tasks: packages.yml

    - name: Plan a new cluster
      ansible.builtin.debug:
        msg: The next run creates the cluster {{ matriarch_cluster }}.
      changed_when: true
      when: ansible_check_mode and matriarch_installed | length == 0

    - name: Set up the members
      ansible.builtin.include_tasks: cluster.yml
      when: not ansible_check_mode or matriarch_installed | length > 0
