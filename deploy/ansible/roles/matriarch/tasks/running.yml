---
- name: Leave an absent host out of the play
  ansible.builtin.meta: end_host
  when: inventory_hostname in matriarch_absent

# In check mode, a cluster may be only planned.
- name: Apply the inventory, and stop at the first failure on any host
  any_errors_fatal: true
  when: matriarch_installed | length > 0
  block:
    - name: Remove the absent members
      ansible.builtin.include_tasks: absent.yml
      vars:
        matriarch_agents_run: true
      when: inventory_hostname == matriarch_command_host and matriarch_absent | length > 0

    - name: Apply the access rules
      ansible.builtin.include_tasks: access.yml
      when: matriarch_access is not none

    - name: Find the leader
      ansible.builtin.import_tasks: leader.yml

    - name: Apply the roles and databases
      ansible.builtin.import_tasks: catalog.yml

    - name: Set up the exporter
      ansible.builtin.include_tasks: exporter.yml
      when: matriarch_exporter is not none

    - name: Renew the certificates
      ansible.builtin.include_tasks: certificates.yml
      when: inventory_hostname == matriarch_command_host

    - name: Check the cluster
      ansible.builtin.include_tasks: verify.yml
      when: inventory_hostname == matriarch_command_host and not ansible_check_mode
