---
- name: Set up the cluster, and stop at the first failure on any host
  any_errors_fatal: true
  block:
    - name: Inspect the hosts
      ansible.builtin.import_tasks: inspect.yml

    - name: Install the packages
      ansible.builtin.import_tasks: packages.yml

    - name: Set up the members
      ansible.builtin.include_tasks: cluster.yml
      when: not ansible_check_mode
